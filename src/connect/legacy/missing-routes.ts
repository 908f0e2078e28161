// Up to 1.1.0, for running hosts. Their nodes lack routes, and answer `no-route` for them.
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { KeyVersion } from '../../spec/versions/versioned-keys.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { type Explanation, hasApiCode } from '../api/node-error.ts'

type LaterRoute = { path: RegExp; since: KeyVersion; explain(host: string): Explanation }

export const tooOldFor =
  (feature: string) =>
  (host: string): Explanation & { code: 'conflict' } => ({
    code: 'conflict',
    message: `the Serfnode on this host is too old for ${feature}`,
    hint: [{ text: `update ${host} with`, command: `serfnode upgrade ${host}` }],
  })

/** `lack` is what the node does not do: `keeps no history`. */
export const lacksHistory = (lack: string): Explanation => ({
  code: 'conflict',
  message: `the node of this host is of an older version, and ${lack}`,
  hint: [
    { text: 'update it with', command: 'serfnode upgrade' },
    { text: 'or run this command on a host that is upgraded' },
  ],
})

const LATER_ROUTES: readonly LaterRoute[] = [
  { path: /^\/v1\/alerts/, since: '1.1.0', explain: tooOldFor('alerts') },
  { path: /^\/v1\/jobs/, since: '1.1.0', explain: tooOldFor('schedules') },
  { path: /^\/v1\/settings/, since: '1.1.0', explain: tooOldFor('shared settings') },
  { path: /^\/v1\/releases/, since: '1.1.0', explain: () => lacksHistory('keeps no history') },
  {
    path: /^\/v1\/projects\/.*\/place$/,
    since: '1.1.0',
    explain: (host) => ({
      code: 'conflict',
      message: `the Serfnode on ${host} is too old for compose run`,
      hint: [{ text: 'update it with', command: `serfnode upgrade ${host}` }],
    }),
  },
  {
    path: /^\/v1\/projects\/.*\/files$/,
    since: '1.1.0',
    explain: () => ({
      message: "this host's Serfnode is too old to change them",
      steps: [{ text: 'apply changes with', command: 'serfnode up' }],
    }),
  },
  {
    path: /^\/v1\/risks/,
    since: '1.9.4',
    explain: () => ({
      message: 'the node of this host is too old to list what would stop',
      hint: [
        { text: 'update it with', command: 'serfnode upgrade' },
        { text: 'or name a host with --kill' },
      ],
    }),
  },
]

/** Undefined unless the node's age is the reason: one that runs no services also answers `no-route`. */
export const explainMissingRoute = async (
  path: string,
  readHosts: () => Promise<PlacementView>,
): Promise<Explanation | undefined> => {
  const route = LATER_ROUTES.find((each) => each.path.test(path))
  if (!route) return undefined
  const { self, hosts } = await readHosts()
  const own = hosts.find(({ id }) => id === self)
  return own && isOlderThan(own, route.since) ? route.explain(own.name) : undefined
}

export const isMissingRoute = (error: unknown): boolean => hasApiCode(error, 'no-route')

/** For the `catch` of a request that a command can do without. */
export const ignoreMissingRoute = (error: unknown): undefined => {
  if (!isMissingRoute(error)) throw error
}
