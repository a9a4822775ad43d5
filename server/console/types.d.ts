// The types of the node's JSON responses and of the console's own objects, for the type checker. See console_routes.h.

/** A table whose rows are arrays in the order of `columns`. */
interface Table {
  columns: string[];
  rows: unknown[][];
}
interface RingNode {
  name: string;
  datacentre: string;
  rack: string;
  /** Present only if some nodes share a machine, and empty for a node that has a machine to itself. */
  machine?: string;
  state: 'alive' | 'slow' | 'suspect' | 'down';
  since_s: number | null;
  held_ppm: number;
  data_bytes: number;
  disk_free_bytes: number;
  busy_milli: number;
  hints_pending: number;
  filling_milli: number;
  against: string[];
  accused_by: string[];
  accused_by_count: number;
  // Only the route `nodes` returns the remaining fields.
  address: string;
  requests_s: number;
  p99_us: number | null;
  convergence_age_ms: number;
}
interface TableRow {
  name: string;
  replicas: number;
  read: string;
  write: string;
  resolver: string;
  ttl_s: number;
  keys: number;
  bytes: number;
  partitions: number;
  never_proven: number;
  convergence_age_ms: number;
  tombstones_waiting: number;
  /** The settings that differ from their defaults and have no column of their own, as text by name. */
  settings: Record<string, string>;
}
interface Rights {
  /** The viewer's user name, or empty if the viewer is anonymous. */
  you: string;
  cluster: Record<'readers' | 'writers' | 'status' | 'operate' | 'backup' | 'administrators' | 'revoked', string[]> &
    Record<'named_only' | 'tables_named_only', boolean>;
  tables: {name: string; readers: string[]; writers: string[]; closed: boolean; requests_a_second: number}[];
  /** The recorded changes, the oldest first. */
  history: {at_ms: number; node: string; who: string; what: string}[];
}
interface Unnamed {
  uses: {user: string; table: string; right: string; times: number; ago_s: number; address: string; grant: string}[];
  /** Nodes that did not answer. */
  silent: string[];
  counted: boolean;
}
interface Survival {
  nodes: number;
  racks: number;
  machines?: number;
}
interface Move {
  plan: string;
  partitions: number;
  partitions_moving: number;
  partitions_joint: number;
  paused: boolean;
  waits_for: string;
  filling: {name: string; to_come_milli: number}[];
}
interface Traffic {
  step_s: number;
  reads: number[];
  writes: number[];
  failed: number[];
  read_p99_us: number[];
  write_p99_us: number[];
}
interface Warning {
  text: string;
  node?: string;
  since_s?: number;
}
interface Overview {
  cluster: string;
  node: string;
  version: string;
  epoch: number;
  health: 'good' | 'warning' | 'refusing';
  verdict: string;
  warnings: Warning[];
  may_lose: Survival;
  move: Move | null;
  convergence_age_ms: number;
  convergence_target_ms: number;
  /**
   * The number of partitions that the responding node stores, over all tables. `never_proven` counts those that anti-entropy has not
   * verified in sync since the node started.
   */
  partitions: number;
  never_proven: number;
  data_bytes: number;
  hints_pending: number;
  /** The client traffic of the whole cluster in the last few seconds. */
  clients: {reads_s: number; writes_s: number; failed: number; read_p99_us: number; write_p99_us: number};
  others: {name: string; url: string}[];
  traffic: Traffic;
  login: {rights: string[]};
  /** Present only in a playground. */
  playground?: boolean;
}
/** A data transfer during rebalancing: its source node, its target node, and its fraction of all data. */
type Flow = [string, string, number];
interface Change {
  waiting: string[];
  advice: {datacentre: string; state: string; text: string}[];
  members: {name: string; state: string; machine?: string}[];
}
interface Plan extends Table {
  plan?: string;
  moved_bytes: number;
  seconds: number;
  is_rate_assumed?: boolean;
  survives_before: Survival;
  survives_during: Survival;
  survives_after: Survival;
  warnings: string[];
  no_gain: string;
}
interface PlannedNode {
  name: string;
  held_now_ppm: number;
  held_then_ppm: number;
  receives_bytes: number;
  disk_used_then_bytes: number;
  disk_bytes: number;
}
interface Version {
  what: 'value' | 'removed' | 'expired';
  value?: string;
  value_bytes: number;
  writer: string;
  written: string;
  dot: string;
  held_by: string[];
}
interface Replica {
  name: string;
  owner: boolean;
  state: string;
  said: 'nothing' | 'entry' | 'failed' | 'unreachable' | 'silent';
  lacks: number;
  owes: string[];
  stands_in_for?: string;
}
interface Key {
  table: string;
  key: string;
  owners: number;
  token: string;
  partition_first: string;
  partition_last: string;
  versions: Version[];
  replicas: Replica[];
}
/** One key in the listing of a key group, a prefix or a range. */
interface Listed {
  key: string;
  hex: string;
  context: string;
  values: number;
  value: string;
  value_bytes: number;
}
interface ListPage {
  count: number;
  entries: Listed[];
  page?: string;
}
interface Past {
  step_s: number;
  have: number[];
  load: number[];
}
interface Playground {
  load: number;
  load_max: number;
  wave: boolean;
  requests_s: number;
  answered: number;
  missing: number;
  failed: number;
  p99_us: number;
  /** Nodes whose process has ended. */
  dead: string[];
  text: string;
  told: {at: string; text: string}[];
  history: Past;
}

/** The description of an element in the virtual DOM; see dom.js. */
interface Item {
  tag: string;
  props: Record<string | symbol, any>;
  kids: (Item | string)[];
}
type Kid = Item | string | number | false | null | undefined | '' | Kid[];

/** A row of the page of slow requests, which describes either a group of requests or a single request. */
interface SlowRow {
  table: string;
  call: string;
  user: string;
  address: string;
  library: string;
  many_clients: boolean;
  node: string;
  waited_for: string;
  count: number;
  failed: number;
  latest_ago_ms: number;
  took_us: number;
  ago_ms: number;
  coordinator: string;
  key: string;
  key_cut: boolean;
  hidden_key: number;
  trace_id: string;
}
interface SlowReport {
  summary: string;
  groups: SlowRow[];
  slowest: SlowRow[];
  notes: string[];
}

/** The state and the actions that a page is drawn with. */
interface View {
  name: string;
  page: Page;
  item: string;
  params: Record<string, string>;
  /** The page's own state, which is kept until the user goes to another page. */
  state: any;
  /** If the displayed data is out of date, the time at which it was received. Otherwise it is empty. */
  old: string;
  set(changed: Record<string, string>): void;
  go(to: string): void;
  draw(): void;
  refresh(): void;
  may(right: string): boolean;
}
interface Page {
  title: string;
  /** The refresh interval in milliseconds. */
  every: number;
  /** Returns the API routes whose responses the page needs. */
  asks(view: View): string[];
  shape?(view: View): string;
  draw(answers: any, view: View): Kid[];
}
