// The response of `GET /v1/releases`. Field names and the values of `outcome` are part of the HTTP API.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { splitServiceKey } from '../lib/replica-key.ts'
import type { Deploy } from '../scheduler/releases/deploys.ts'
import { findCurrent, findLineage, findSpec } from '../scheduler/releases/lineage.ts'
import {
  hasOutcome,
  type Release,
  type ServiceHistory,
  type StoredOutcome,
} from '../scheduler/releases/release.ts'
import type { ClusterState, ServiceRecord } from '../scheduler/state.ts'
import { diffSecrets } from '../spec/service/diff-specs.ts'
import { isJob } from '../spec/service/service-spec.ts'
import type { DeploySchema, ReleaseSchema } from './schema/release.ts'
import type { ServiceView } from './service-view.ts'

export type ReleaseOutcome = ReleaseView['outcome']

export type ReleaseView = InferReadonly<typeof ReleaseSchema>

export type DeployView = InferReadonly<typeof DeploySchema>

export type ReleaseFilter = { project?: string | undefined; service?: string | undefined }

type Verdict = Pick<ReleaseView, 'outcome' | 'reason' | 'steps'>

const FINAL_OUTCOMES: readonly StoredOutcome[] = ['failed', 'rolled-back', 'overruled']

/** By project and service, and the newest first. */
export const toReleaseViews = (
  state: ClusterState,
  services: readonly ServiceView[],
  filter: ReleaseFilter = {},
): ReleaseView[] =>
  [...state.histories]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([serviceKey, history]) => {
      const [project, name] = splitServiceKey(serviceKey)
      if (project !== (filter.project ?? project) || name !== (filter.service ?? name)) return []
      const record = state.services.get(serviceKey)
      const service = record?.deleting ? undefined : record
      const lineage = service ? findLineage(history.releases, service) : []
      const current = service && findCurrent(lineage, service)
      // Its replicas run until the update is complete.
      const stable = lineage.findLast(({ version }) => version === service?.rollbackTarget?.version)
      const view = services.find((each) => each.project === project && each.name === name)
      const judge = (release: Release): Verdict => {
        if (release === current) return judgeCurrent(release, view)
        return release === stable ? { outcome: 'deployed' } : judgePast(release, history)
      }
      return history.releases.toReversed().map((release) => ({
        project,
        service: name,
        ...describeRelease(release),
        ...judge(release),
        is_current: release === current,
        ...describeRestore(release, service, history),
      }))
    })

export const toDeployView = (deploy: Deploy): DeployView => {
  const { project, number, id, at, released, removed, settings } = deploy
  return {
    project,
    number,
    id,
    time: new Date(at).toISOString(),
    ...describeSource(deploy),
    released,
    removed,
    settings,
  }
}

const describeSource = ({ host, user, git }: Release | Deploy) => ({
  ...(host !== undefined && { host }),
  ...(user !== undefined && { user }),
  ...(git && { git: { commit: git.commit, dirty: git.dirty } }),
})

const describeRelease = (release: Release) => {
  const { number, id, version, at, deploy, image, changes, rollbackTo } = release
  const { name, mark, digest } = image
  return {
    number,
    id,
    version,
    ...(at !== undefined && { time: new Date(at).toISOString() }),
    ...describeSource(release),
    ...(deploy !== undefined && { deploy }),
    image: { name, id: image.id, mark, ...(digest !== undefined && { digest }) },
    ...(changes && { changes }),
    ...(rollbackTo !== undefined && { rollback_to: rollbackTo }),
  }
}

const findFinalVerdict = (release: Release): Verdict | undefined => {
  const outcome = FINAL_OUTCOMES.find((each) => hasOutcome(release, each))
  return outcome && { outcome, ...(release.reason !== undefined && { reason: release.reason }) }
}

/** The service's state also covers what is not stored, such as that no host fits at present. */
const judgeCurrent = (release: Release, view: ServiceView | undefined): Verdict => {
  if (hasOutcome(release, 'deployed') || view?.state === 'ready') return { outcome: 'deployed' }
  if (view?.state === 'failed' && view.trouble) {
    const { reason, steps } = view.trouble
    return { outcome: view.is_blocked ? 'waiting' : 'failed', reason, ...(steps && { steps }) }
  }
  return findFinalVerdict(release) ?? { outcome: 'in-progress' }
}

const judgePast = (release: Release, { releases }: ServiceHistory): Verdict => {
  const later = releases.slice(releases.indexOf(release) + 1)
  const isSuccessor = ({ outcome }: Release): boolean =>
    outcome !== 'rolled-back' && outcome !== 'overruled'
  const end = later.findIndex(isSuccessor)
  const wasRemoved = [release, ...(end < 0 ? later : later.slice(0, end))].some(
    ({ removedAt }) => removedAt !== undefined,
  )
  return (
    findFinalVerdict(release) ?? {
      outcome: wasRemoved ? 'removed' : 'superseded',
      ...(!release.outcome && { reason: 'before it was ready' }),
    }
  )
}

const describeRestore = (
  { version }: Release,
  service: ServiceRecord | undefined,
  history: ServiceHistory,
): Pick<ReleaseView, 'restore'> => {
  const kept = service && !isJob(service.spec) && findSpec(version, service, history)
  if (!kept) return {}
  const files = (kept.spec.paths ?? []).flatMap(({ source, path = source, copy, hosts }) =>
    copy && !service.spec.paths?.some((other) => other.copy === copy) ? { path, copy, hosts } : [],
  )
  return {
    restore: {
      old_secrets: diffSecrets(service.spec, kept.spec),
      ...(files.length > 0 && { files }),
    },
  }
}
