/** Where a host keeps the data folders that were deployed from another machine. */
export const MANAGED_ROOT = '/srv/serfnode'

export const MANAGED_ROOT_MOUNTS = { Binds: [`${MANAGED_ROOT}:${MANAGED_ROOT}`] }
