// Curator's recipes across the death of a server. Usage: java Recipes.java HOST:PORT,... recipes|shared|held

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;

public class Recipes {
    static final int DEADLINE_S = 60;
    static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));
    static final ExecutorService THREADS = Executors.newCachedThreadPool();
    static final List<CuratorFramework> CLIENTS = new ArrayList<>();
    static final List<ConnectionState> STATES = new CopyOnWriteArrayList<>();

    /** The part of a recipe that runs after the kill. */
    interface Rest {
        void run() throws Exception;
    }

    /** Tries the servers in order, from a given one on, so that every server has a client. */
    record InOrder(String[] hosts, AtomicInteger turn) implements HostProvider {
        public int size() {
            return hosts.length;
        }

        public InetSocketAddress next(long spinDelay) {
            String[] parts = hosts[turn.getAndIncrement() % hosts.length].split(":");
            return new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
        }

        public void onConnected() {}

        public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) {
            return false;
        }
    }

    static CuratorFramework connect(String hosts, int first) throws Exception {
        InOrder order = new InOrder(hosts.split(","), new AtomicInteger(first));
        CuratorFramework client = CuratorFrameworkFactory.builder()
            .connectString(hosts)
            .sessionTimeoutMs(120_000)
            .retryPolicy(new RetryForever(50))
            .zookeeperFactory((text, timeout, watcher, readOnly) -> new ZooKeeper(text, timeout, watcher, readOnly, order))
            .build();
        client.getConnectionStateListenable().addListener((source, state) -> STATES.add(state));
        client.start();
        check(client.blockUntilConnected(DEADLINE_S, TimeUnit.SECONDS), "no connection");
        return client;
    }

    static void check(boolean holds, String otherwise) {
        if (!holds) throw new AssertionError(otherwise);
    }

    static void waitUntil(Callable<Boolean> holds) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_S);
        while (!holds.call()) {
            check(System.nanoTime() < deadline, "timed out");
            Thread.sleep(10);
        }
    }

    static class Mutex extends InterProcessMutex {
        Mutex(String path, CuratorFramework client) {
            super(client, path);
        }

        String node() {
            return getLockPath();
        }
    }

    /** Three clients keep taking one lock while the server dies. */
    static Rest mutex() throws Exception {
        AtomicLong token = new AtomicLong();
        AtomicBoolean isHeld = new AtomicBoolean(), stop = new AtomicBoolean();
        Set<CuratorFramework> holders = ConcurrentHashMap.newKeySet();
        List<Future<?>> workers = new ArrayList<>();
        for (CuratorFramework client : CLIENTS) {
            workers.add(THREADS.submit(() -> {
                for (Mutex mutex = new Mutex("/mutex", client); !stop.get(); mutex.release()) {
                    mutex.acquire();
                    check(!isHeld.getAndSet(true), "two holders");
                    long own = client.checkExists().forPath(mutex.node()).getCzxid();
                    check(token.getAndSet(own) < own, "the token has not risen");
                    holders.add(client);
                    isHeld.set(false);
                }
                return null;
            }));
        }
        Rest allTakeTurns = () -> {
            holders.clear();
            waitUntil(() -> holders.size() == 3 || workers.stream().anyMatch(Future::isDone));
        };
        allTakeTurns.run();
        return () -> {
            allTakeTurns.run();
            stop.set(true);
            for (Future<?> worker : workers) worker.get(DEADLINE_S, TimeUnit.SECONDS);
        };
    }

    static Rest semaphore() throws Exception {
        List<Lease> leases = new ArrayList<>();
        for (CuratorFramework client : CLIENTS) leases.add(new InterProcessSemaphoreV2(client, "/semaphore", 3).acquire());
        return () -> {
            InterProcessSemaphoreV2 fourth = new InterProcessSemaphoreV2(CLIENTS.get(0), "/semaphore", 3);
            check(fourth.acquire(200, TimeUnit.MILLISECONDS) == null, "a fourth lease");
            Future<Lease> waiting = THREADS.submit(() -> fourth.acquire());
            leases.get(1).close();
            waiting.get(DEADLINE_S, TimeUnit.SECONDS);
            check(fourth.acquire(200, TimeUnit.MILLISECONDS) == null, "a fourth lease");
        };
    }

    static void allShow(List<CuratorCache> caches, String path, String value) throws Exception {
        Optional<String> expected = Optional.ofNullable(value);
        waitUntil(() -> caches.stream().allMatch(it -> it.get(path).map(node -> new String(node.getData())).equals(expected)));
    }

    static Rest cache() throws Exception {
        CLIENTS.get(0).create().creatingParentsIfNeeded().forPath("/cache/a/b", "old".getBytes());
        List<CuratorCache> caches = CLIENTS.stream().map(client -> CuratorCache.build(client, "/cache")).toList();
        caches.forEach(CuratorCache::start);
        allShow(caches, "/cache/a/b", "old");
        return () -> {
            CLIENTS.get(1).setData().forPath("/cache/a/b", "new".getBytes());
            allShow(caches, "/cache/a/b", "new");
            CLIENTS.get(2).create().forPath("/cache/c", "added".getBytes());
            CLIENTS.get(2).delete().deletingChildrenIfNeeded().forPath("/cache/a");
            allShow(caches, "/cache/c", "added");
            allShow(caches, "/cache/a/b", null);
            // Closing a cache removes its watch. That must not cost the connection, on which a latch depends.
            int changes = STATES.size();
            caches.forEach(CuratorCache::close);
            for (CuratorFramework client : CLIENTS) client.setData().forPath("/cache/c");
            check(STATES.size() == changes, "a connection was lost: " + STATES);
        };
    }

    static LeaderLatch onlyLeader(List<LeaderLatch> latches) throws Exception {
        waitUntil(() -> latches.get(0).getParticipants().size() == latches.size());
        waitUntil(() -> latches.stream().anyMatch(LeaderLatch::hasLeadership));
        List<LeaderLatch> leaders = latches.stream().filter(LeaderLatch::hasLeadership).toList();
        check(leaders.size() == 1, leaders.size() + " leaders");
        return leaders.get(0);
    }

    static Rest latch() throws Exception {
        List<LeaderLatch> latches = new ArrayList<>();
        for (CuratorFramework client : CLIENTS) {
            client.createContainers("/latch");
            latches.add(new LeaderLatch(client, "/latch"));
        }
        for (LeaderLatch latch : latches) latch.start();
        onlyLeader(latches);
        return () -> {
            while (!latches.isEmpty()) {
                LeaderLatch leader = onlyLeader(latches);
                latches.remove(leader);
                leader.close();
            }
        };
    }

    static void recipes(String hosts) throws Exception {
        for (int first = 0; first < 3; first++) CLIENTS.add(connect(hosts, first));
        Rest semaphore = semaphore(), cache = cache(), latch = latch(), mutex = mutex();
        Rest config = () -> check(new String(CLIENTS.get(0).getConfig().forEnsemble()).contains("server.3="), "no list of members");
        System.out.println("kill");
        INPUT.readLine();
        waitUntil(() -> STATES.contains(ConnectionState.RECONNECTED));
        Iterator<String> names = List.of("mutex", "semaphore", "CuratorCache", "LeaderLatch", "getConfig").iterator();
        for (Rest rest : List.of(mutex, semaphore, cache, latch, config)) {
            rest.run();
            System.out.println("works: " + names.next());
        }
        check(!STATES.contains(ConnectionState.LOST), "a session was lost");
        System.out.println("done");
    }

    /** Takes and releases one lock, as the test says. */
    static void shared(String hosts) throws Exception {
        CuratorFramework client = connect(hosts, 0);
        Mutex mutex = new Mutex("/shared", client);
        for (String line; (line = INPUT.readLine()) != null; ) {
            if (line.equals("release")) mutex.release();
            else if (!mutex.acquire(line.equals("try") ? 0 : DEADLINE_S, TimeUnit.SECONDS)) System.out.println("busy");
            else System.out.println(client.checkExists().forPath(mutex.node()).getCzxid());
        }
    }

    /** Holds a mutex, a read lock and a semaphore, each with a waiter, until the input ends. */
    static void held(String hosts) throws Exception {
        for (String name : List.of("first", "second")) {
            CuratorFramework client = connect(hosts, 0);
            CLIENTS.add(client);
            InterProcessReadWriteLock shared = new InterProcessReadWriteLock(client, "/curator/shared", name.getBytes());
            Map<String, InterProcessLock> locks = Map.of(
                "/curator/mutex", new InterProcessMutex(client, "/curator/mutex"),
                "/curator/shared", name.equals("first") ? shared.readLock() : shared.writeLock(),
                "/curator/pool/leases", new InterProcessSemaphoreMutex(client, "/curator/pool"));

            for (var lock : locks.entrySet()) {
                THREADS.submit(() -> lock.getValue().acquire(DEADLINE_S * 10, TimeUnit.SECONDS));
                waitUntil(() -> {
                    var stat = client.checkExists().forPath(lock.getKey());
                    return stat != null && stat.getNumChildren() == CLIENTS.size();
                });
            }
        }
        System.out.println("held");
        INPUT.readLine();
    }

    public static void main(String[] args) {
        try {
            if (args[1].equals("shared")) shared(args[0]);
            else if (args[1].equals("held")) held(args[0]);
            else recipes(args[0]);
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }
}
