// The project that hosts deploy by themselves while any route exists.

export const INGRESS_PROJECT = 'serfnode-ingress'

/** Every proxy answers it with 200, for any name. */
export const HEALTH_PATH = '/.well-known/serfnode/health'
