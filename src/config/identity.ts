/** What a child knows of its node by variables, also in `command`, `entrypoint` and `environment`. */
export const IDENTITY_VARIABLES = [
  'SERFNODE_NAME',
  'SERFNODE_ADDRESS',
  'SERFNODE_ROLE',
  'SERFNODE_HOST',
] as const

export type IdentityVariables = Readonly<Record<(typeof IDENTITY_VARIABLES)[number], string>>
