// The project that hosts deploy by themselves while any route exists.

export const INGRESS_PROJECT = 'serfnode-ingress'

export const PROXY_SERVICE = `${INGRESS_PROJECT}/proxy`

/** Only the proxies are on it. */
export const INGRESS_NETWORK = `${INGRESS_PROJECT}_proxy`

/** Every proxy answers it with 200, for any name. */
export const HEALTH_PATH = '/.well-known/serfnode/health'

export const RESERVED_PROJECT_MESSAGE = `${INGRESS_PROJECT} is the project of the proxies, which the hosts run while any route exists`
