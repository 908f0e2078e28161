// Hosts fetch records with their current secret, and a host that has switched to a new one answers no
// other. So a key that was first stored under the current secret has reached nobody who was shut out.

/** What a node may tell about its cluster's secret. `id` is public, and undefined without a secret. */
export type SecretIdentity = { id: string | undefined; wasReplaced: boolean }

/** Whether a machine that `keys replace-secret` has shut out may have the private key of a record. */
export const isExposed = (
  { secretId }: { secretId?: string | undefined },
  { id, wasReplaced }: SecretIdentity,
): boolean => wasReplaced && secretId !== id
