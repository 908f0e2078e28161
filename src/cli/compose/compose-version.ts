/** The release of Compose whose command line and files Serfnode follows. */
export const COMPOSE_VERSION = '5.5.0'
