import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.StringJoiner;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;

/** The counterpart of client.py for ZooKeeper's own client. */
public class Logins {
    public static void main(String[] args) throws Exception {
        Map<String, ZooKeeper> clients = new HashMap<>();
        Scanner input = new Scanner(System.in);

        while (input.hasNext()) {
            String login = input.next();
            String hosts = input.next();
            if (!clients.containsKey(login + hosts)) {
                clients.put(login + hosts, new ZooKeeper(hosts, 300_000, event -> {}, credentials(login)));
            }
            System.out.println(retry(clients.get(login + hosts), input.next(), input.next()));
        }
        System.exit(0);
    }

    static ZKClientConfig credentials(String login) {
        boolean isCertificate = login.endsWith(".pem");
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty("zookeeper.sasl.client", String.valueOf(!isCertificate && !login.equals("nobody")));
        config.setProperty("zookeeper.sasl.clientconfig", login);

        if (isCertificate) {
            config.setProperty("zookeeper.client.secure", "true");
            config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
            config.setProperty("zookeeper.ssl.keyStore.location", login);
            config.setProperty("zookeeper.ssl.trustStore.location", "ca.pem");
        }
        return config;
    }

    static String retry(ZooKeeper client, String operation, String path) throws Exception {
        while (true) {
            try {
                return perform(client, operation, path);
            } catch (KeeperException error) {
                if (error.code() != KeeperException.Code.CONNECTIONLOSS) {
                    return String.valueOf(error.code().intValue());
                }
            }
        }
    }

    static String perform(ZooKeeper client, String operation, String path) throws Exception {
        if (operation.equals("create")) {
            client.create(path, null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        } else {
            client.setData(path, null, -1);
        }

        StringJoiner holders = new StringJoiner(" ");
        for (ACL entry : client.getACL(path, null)) {
            holders.add(entry.getId().getScheme() + ":" + entry.getId().getId());
        }
        return holders.toString();
    }
}
