/** How a registry knows who asks. */
export type RegistryCredentials = { username: string; password: string } | { identitytoken: string }
