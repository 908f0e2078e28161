// Compares two snapshots, except for the differences that docs/reference/compose-differences.md explains.
import { isDeepStrictEqual } from 'node:util'
import type { ComposeProject, ComposeService } from '../../../src/spec/compose/model.ts'
import type { Difference, KnownDifference } from './known-difference.ts'
import { NETWORK_DIFFERENCES } from './network-differences.ts'
import type { Fields, Snapshot } from './snapshot.ts'

export type { Difference }

const fieldMatches =
  (pattern: RegExp): KnownDifference['covers'] =>
  ({ field }) =>
    pattern.test(field)

const isFileTarget = (field: string, { secrets = [], configs = [] }: ComposeService): boolean => {
  const absolute = (folder: string, path: string) => (path.startsWith('/') ? path : folder + path)
  return [
    ...secrets.map(({ source, target }) => absolute('/run/secrets/', target ?? source)),
    ...configs.map(({ source, target }) => absolute('/', target ?? source)),
  ].some((target) => field.startsWith(`Mounts.${target}.`))
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: 'Labels',
    covers: fieldMatches(
      /^(Config\.)?Labels\.(io\.serfnode\.|com\.docker\.compose\.(config-hash|depends_on|image|version|project\.))/,
    ),
  },
  { name: 'RestartPolicy', covers: fieldMatches(/^HostConfig\.RestartPolicy\./) },
  {
    name: 'LogConfig',
    covers: ({ field }, { logging }) =>
      !logging && /^HostConfig\.LogConfig\.Config\.max-/.test(field),
  },
  { name: 'AttachStdout', covers: fieldMatches(/^Config\.AttachStd(out|err)$/) },
  { name: 'Mounts', covers: ({ field }, service) => isFileTarget(field, service) },
  {
    name: 'VolumesFrom',
    covers: ({ field, serfnode }, { volumes_from = [] }) =>
      volumes_from.some((source) => source.endsWith(':ro')) &&
      (field === 'HostConfig.VolumesFrom' ||
        (/^Mounts\..*\.RW$/.test(field) && serfnode === false)),
  },
  ...NETWORK_DIFFERENCES,
]

export const findDifferences = (
  snapshots: { compose: Snapshot; serfnode: Snapshot },
  project: ComposeProject,
): Difference[] =>
  allKeys(snapshots.compose, snapshots.serfnode).flatMap((object) => {
    const [compose, serfnode] = [snapshots.compose.get(object), snapshots.serfnode.get(object)]
    if (!compose || !serfnode) {
      return { object, field: 'exists', compose: Boolean(compose), serfnode: Boolean(serfnode) }
    }
    const service =
      project.services[String(compose.get('Config.Labels.com.docker.compose.service'))] ?? {}
    return compareFields(object, compose, serfnode).filter(
      (difference) => !KNOWN_DIFFERENCES.some(({ covers }) => covers(difference, service, project)),
    )
  })

const compareFields = (object: string, compose: Fields, serfnode: Fields): Difference[] =>
  allKeys(compose, serfnode)
    .map((field) => ({ object, field, compose: compose.get(field), serfnode: serfnode.get(field) }))
    .filter((difference) => !isDeepStrictEqual(difference.compose, difference.serfnode))

const allKeys = (...maps: ReadonlyMap<string, unknown>[]): string[] =>
  [...new Set(maps.flatMap((map) => [...map.keys()]))].sort()

export const formatDifference = ({ object, field, compose, serfnode }: Difference): string =>
  `${object}: ${field}: Compose ${JSON.stringify(compose)}, Serfnode ${JSON.stringify(serfnode)}`
