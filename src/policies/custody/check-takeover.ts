// Whether services would run on a copy that this host has. Pure. A promotion asks this before it
// commits, and the host publishes the answer while nothing is lost yet.

import type { Advice } from '../../lib/steps.ts'
import { findStandbyPolicy, listSpecs } from '../../scheduler/custody/data-unit.ts'
import type { StoredCopy } from '../../scheduler/custody/stored-copies.ts'
import { toHostRemovalStep, toUpStep } from '../../scheduler/custody/volume-steps.ts'
import { isDrained } from '../../scheduler/filters.ts'
import { adviseOnEngine, isDegraded } from '../../scheduler/health/host-health.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { specImages } from '../../spec/service/image-identity.ts'
import { isFetchOf, specCopies } from '../../spec/service/mounted-paths.ts'
import { bindsOthersToQuorum } from '../../spec/service/service-spec.ts'
import { checkMovable, checkTarget, describeDrain } from './check-target.ts'

type TakeoverRule = (view: ClusterView, copy: StoredCopy) => Advice | undefined

/** Why the services would not run on the copy now, with the way out, and the code of its rule. */
export const findTakeoverObstacle = (view: ClusterView, copy: StoredCopy) =>
  Object.entries(TAKEOVER_RULES).flatMap(([code, rule]) => {
    const reason = rule(view, copy)
    return reason ? { code, reason } : []
  })[0]

export const checkTakeover: TakeoverRule = (view, copy) => findTakeoverObstacle(view, copy)?.reason

const wholeSet: TakeoverRule = (_, { lacks }) =>
  lacks
    ? {
        text: `it lacks the volume ${lacks}`,
        steps: [{ text: 'to get at its files', command: 'serfnode volume export' }],
      }
    : undefined

/** Services that stay on their host need nothing that they do not have. */
const fittingHost: TakeoverRule = (view, { services, from, to }) => {
  const { state } = view
  const name = hostName(state, to)
  const isGlobal = listSpecs(state, services).some(({ placement }) => placement.is_global)
  if (isDegraded(state, to))
    return { text: `${name} is degraded; ${adviseOnEngine(state.hosts.get(to)?.overload)}` }
  if (from === to && !isGlobal) return checkMovable(state, [])
  if (isDrained(state, to)) return describeDrain(name)
  const unfit = checkTarget(view, services, from, to)
  return unfit
    ? {
        text: `${name} ${unfit}`,
        steps: [toUpStep(`change that on ${name}, or change the Compose file and run`)],
      }
    : checkMovable(state, services)
}

const majority: TakeoverRule = (view, { services }) =>
  quorumMargin(view.liveness) <= 0 && listSpecs(view.state, services).some(bindsOthersToQuorum)
    ? describeMissingHosts('on_cut: majority needs more than half of the hosts', view)
    : undefined

/** With automatic failover a service also runs on exactly half of the hosts. */
const half: TakeoverRule = (view, { volumes }) =>
  quorumMargin(view.liveness) < 0 && findStandbyPolicy(view.state, volumes)?.failover
    ? describeMissingHosts('a service with failover does not run in a minority', view)
    : undefined

/** A command that reads no code looks for `too few are up without` and `on_cut: majority` in this sentence. */
const describeMissingHosts = (need: string, { state, liveness }: ClusterView): Advice => {
  const absent = [...liveness].flatMap(([id, each]) =>
    isDown(each) && each !== 'left' ? hostName(state, id) : [],
  )
  const removal = 'start or add a host, or remove those that are gone for good, not only cut off'
  return {
    text: `${need}, and too few are up without ${absent.join(' and ')}`,
    steps: [toHostRemovalStep(removal, 'NAME')],
  }
}

/** A host with a copy fetches the images that it lacks, and keeps trying. */
const images: TakeoverRule = ({ state }, { services, to }) => {
  const { fetching = [] } = state.hosts.get(to) ?? {}
  const missing = listSpecs(state, services)
    .flatMap((spec) => [...specImages(spec), ...specCopies(spec)])
    .find((identity) => fetching.some((each) => isFetchOf(each, identity)))
  return missing && describeMissingImage(hostName(state, to), missing.image)
}

/** A copy of project files is named by its relative path, and no image's name begins with a dot. */
export const describeMissingImage = (host: string, image: string): Advice =>
  image.startsWith('.')
    ? {
        text: `${host} lacks the files ${image}, and tries to fetch them`,
        steps: [toUpStep('if no host has them, run')],
      }
    : {
        text: `${host} lacks the image ${image}, and tries to fetch it`,
        steps: [
          { text: 'wait for that, and see', command: 'serfnode ps' },
          toUpStep('if no host or registry has it, load it there, or build it and run'),
        ],
      }

/** By the `reason_code` of the refusal in the HTTP API. */
const TAKEOVER_RULES = {
  'incomplete-copy': wholeSet,
  'unfit-host': fittingHost,
  'no-majority': majority,
  minority: half,
  'missing-image': images,
}

/** The view as it would be after the loss of that host. */
export const withoutHost = (view: ClusterView, hostId: string): ClusterView =>
  isDown(view.liveness.get(hostId) ?? 'left')
    ? view
    : { ...view, liveness: new Map(view.liveness).set(hostId, 'down') }
