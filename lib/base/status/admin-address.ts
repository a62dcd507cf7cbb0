/**
 * The topic whose handler returns the listening address of a member's admin server. Other members
 * request it for the links on their status pages, and the member includes it in its status.
 */
export const ADMIN_ADDRESS_TOPIC = 'gyre:page'
