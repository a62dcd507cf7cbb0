// Code that lacks a name or a version is either about to be replaced, or has been deployed or rolled
// back too early. A member cannot tell which, so its advice names both remedies.

/** The advice for a method or a task that the class lacks. */
export const UNKNOWN_NAME_ADVICE = 'finish the deployment, or else add the old name as an alias'

/** The advice for a state whose version is higher than that of the code. */
export const NEWER_STATE_ADVICE =
  'finish the deployment, or else restore the higher version if it was rolled back'
