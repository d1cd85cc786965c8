// The replies of /ui/state.

/** How much the caller may read. Only with "full" does an empty answer mean that there is nothing. */
export type Visibility = "hidden" | "partial" | "full";

export interface Visible {
  visibility: Visibility;
}

export interface Count {
  total: number;
  /** Whether counting stopped at its limit. */
  partial?: boolean;
}

export interface List<Row> extends Count {
  rows: Row[];
}

export interface Member {
  id: string;
  address: string;
  node: string | null;
  role: string;
  own: boolean;
  zxid: string | null;
  healthy: boolean;
  problem: string | null;
  cause: string | null;
}

export interface Check {
  name: string;
  status: string;
  output: string;
}

export type Meta = [key: string, value: string][];

export interface Host {
  name: string;
  address: string;
  meta: Meta;
  /** That of its own checks; `null` if it has none. */
  status: string | null;
  problems: string[];
}

export interface Instance {
  id: string;
  service: string;
  node: string;
  address: string;
  port: number;
  tags: string[];
  meta: Meta;
  status: string;
  weight: number | null;
  problems: string[];
  checks?: Check[];
}

export interface Service {
  name: string;
  condition: "down" | "degraded" | "healthy";
  instances: List<Instance>;
  passing: number;
  warning: number;
  critical: number;
}

export interface Contender {
  session: string;
  name: string;
  host: string;
  holds: boolean;
  shared: boolean;
  restricted: boolean;
  age_ms: number | null;
  token: string | null;
}

export interface Lock {
  name: string;
  api: "Consul" | "ZooKeeper";
  holders: string[];
  waiters: string[] | null;
  queue: List<Contender>;
}

/** A key, a folder of keys, or a ZooKeeper node. */
export interface Item {
  key: string;
  value?: string;
  bytes?: number;
  label?: string | null;
  below?: Count;
  facts?: [string, string][];
  modified_ms?: number;
}

export interface Branch extends Visible {
  item: Item | null;
  lock: Lock | null;
  /** Why ZooKeeper's nodes are hidden. */
  refusal?: string | null;
  children: { rows: Item[]; next: string | null; resume: string | null };
}

export type Members = List<Member> & Visible & { tolerance?: string };
export type Hosts = List<Host> & Visible & { failing: number };
export type Services = List<Service> & Visible & { down: number; degraded: number };
/** `restricted` has the nodes whose access lists hide whether they are locks. */
export type Locks = List<Lock> & Visible & { restricted: List<string> };
export type Session = [id: string, api: string, name: string, node: string, timeout: string];

export interface Overview {
  members: Members;
  quota_problem: string | null;
  hosts: Hosts;
  services: Services;
  locks: Locks;
  counts: Record<"keys" | "znodes" | "sessions", Count & Visible>;
}

/** What every reply has. */
export interface Server {
  node: string;
  datacenter: string;
  operator: boolean;
  obstacle: string | null;
}

export interface Views {
  overview: Overview;
  members: { members: Members };
  hosts: { hosts: Hosts };
  host: Visible & { host: (Host & { checks: Check[]; instances: List<Instance> & Visible }) | null };
  services: { services: Services };
  service: Visible & { service: Service | null };
  locks: { locks: Locks };
  sessions: { sessions: List<Session> & Visible };
  keys: Branch;
  znodes: Branch;
}

export type Query = Record<string, string | number>;
