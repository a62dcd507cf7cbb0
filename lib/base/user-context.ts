/**
 * Lets gyre's timers and connections leave the async context of an entity's turn. They would
 * otherwise inherit that context, and their errors and calls would be attributed to the turn.
 * `gyre/entities` replaces `leave` when it is loaded.
 */
export const userContext: { leave: <T>(work: () => T) => T } = { leave: (work) => work() }
