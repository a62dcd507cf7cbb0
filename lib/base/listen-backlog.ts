/**
 * The length of the accept queue of every listener. The kernel reduces this value to its own maximum.
 * A full queue drops SYNs, so that a paused or busy member looks like a lost host or a firewall.
 */
export const LISTEN_BACKLOG = 65_535
