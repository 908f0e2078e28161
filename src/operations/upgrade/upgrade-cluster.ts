import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { VERSION } from '../../lib/version.ts'
import { isBelowFloor } from '../../spec/versions/version-floor.ts'
import type { HostView } from '../../views/placement-view.ts'
import { findImageSources } from '../base-image/base-image.ts'
import {
  type BuildIdentity,
  buildIdentityOf,
  readBuildIdentity,
} from '../base-image/build-identity.ts'
import { MAX_PACKAGE_AGE_MS } from '../base-image/package-date.ts'
import type { StreamingContext } from '../context.ts'
import { engineOf } from '../hosts/address/host-addresses.ts'
import { listVersionedHosts } from '../hosts/host-versions.ts'
import { awaitOtherCopies } from './await-copies.ts'
import {
  describePlan,
  describeVersions,
  isPending,
  type PlannedHost,
  planHosts,
  planWithoutBuild,
} from './plan-hosts.ts'
import { hasOlderRouter } from './plan-upgrade.ts'
import { removeEndedUpgrader, runUpgrader } from './run-upgrader.ts'
import { stageImage } from './stage-image.ts'
import {
  awaitOtherUpgrades,
  type InstalledHost,
  openGateway,
  recoverGateway,
  type SurveyedHost,
  surveyHosts,
  surveyIdleHosts,
  surveyStoppedHost,
} from './survey-hosts.ts'

export type UpgradeOptions = { hosts: readonly string[]; routers?: boolean; dryRun?: boolean }

/** Packages count as current for this long, so that a repeated `--routers` continues the first. */
const CURRENT_PACKAGES_MS = 3_600_000

/** Throws CommandError unless all chosen hosts are up to date afterwards. */
export const upgradeCluster = async (
  { hosts: names, routers, dryRun }: UpgradeOptions,
  context: StreamingContext,
): Promise<void> => {
  const { out, err } = context
  if (!dryRun) await recoverGateway(context)
  const stopped = await surveyStoppedHost(context)
  const gateway = stopped?.gateway ?? (await openGateway(context))
  const surveyed = stopped
    ? [stopped.host]
    : await (dryRun ? surveyHosts(gateway) : surveyIdleHosts(gateway, context))
  const all = surveyed.filter((host) => 'installation' in host)
  const packagesSince = Date.now() - (routers ? CURRENT_PACKAGES_MS : MAX_PACKAGE_AGE_MS)
  const target = { ...(await findOwnBuild(all)), packagesSince, renewsRouters: routers === true }
  const plans = planHosts(surveyed, names, target)
  for (const plan of plans) out.line(describePlan(plan, target))
  const hosts = plans.filter((plan) => 'steps' in plan)
  if (hosts.some(({ steps }) => steps.router))
    err.line('connections through a router end once, when it is replaced')
  const problems = plans.flatMap((plan) =>
    'problem' in plan ? `${plan.name} cannot be upgraded: ${plan.problem}` : [],
  )
  if (!dryRun) {
    for (const host of hosts) await removeEndedUpgrader(engineOf(gateway, host))
    let pending = hosts.filter(isPending)
    const receivers = pending.filter(({ steps }) => steps.node)
    await stageImage(receivers, { gateway, all, target }, context).catch((error: unknown) => {
      const fallback = planWithoutBuild(receivers, all, target)
      if (!fallback || context.signal.aborted) throw error
      problems.push(`Debian's packages stay over 30 days old: ${describeError(error)}`)
      pending = fallback.hosts
      return stageImage(pending, { gateway, all, target: fallback.target }, context)
    })
    await upgradeInTurn(pending, gateway, context)
  }
  const hasChanged = !dryRun && hosts.some(isPending)
  if (stopped && hasChanged) noteRemainingHosts((await gateway.hosts()).hosts, context)
  else if (!routers) noteOlderRouters(hasChanged ? await surveyHosts(gateway) : surveyed, context)
  if (problems.length > 0) throw new CommandError('failed', problems.join('\n'))
}

/** The command inside the image has no sources, and passes on an image of its version. */
const findOwnBuild = async (hosts: readonly InstalledHost[]): Promise<BuildIdentity> => {
  const root = findImageSources()
  if (root !== undefined) return readBuildIdentity(root)
  const images = hosts.find(({ isSelf }) => isSelf)?.installation.images ?? []
  return (
    images.map(buildIdentityOf).find(({ version }) => version === VERSION) ?? { version: VERSION }
  )
}

const upgradeInTurn = async (
  hosts: readonly PlannedHost[],
  gateway: HostClient,
  context: StreamingContext,
): Promise<void> => {
  const { out, err, signal } = context
  try {
    for (const [index, host] of hosts.entries()) {
      if (host.installation.node.State.Running) {
        if (host.steps.router) await awaitOtherCopies(host, gateway, context)
        await awaitOtherUpgrades(gateway, context)
      }
      err.line(`upgrading ${host.name} (${index + 1} of ${hosts.length})`)
      await runUpgrader(gateway, host, context)
      const router = host.steps.router ? ', with a new router' : ''
      out.line(`${host.name} runs ${VERSION}${router}`)
    }
  } catch (error) {
    // The first error matters, also if the gateway no longer answers.
    const now = signal.aborted ? [] : await listVersionedHosts(gateway).catch(() => [])
    if (now.length > 0) err.line(describeVersions(now))
    throw error
  }
}

const noteRemainingHosts = (hosts: readonly HostView[], { err }: StreamingContext): void => {
  const old = hosts.filter(({ left, version }) => !left && isBelowFloor(version))
  if (old.length > 0)
    err.line(`still to upgrade like this: ${old.map(({ name }) => name).join(', ')}`)
}

const noteOlderRouters = (hosts: readonly SurveyedHost[], context: StreamingContext): void => {
  const names = hosts
    .filter((host) => 'installation' in host && hasOlderRouter(host.installation))
    .map(({ name }) => name)
    .sort()
  if (names.length === 0) return
  const command = `${commandPrefix(context)} upgrade --routers`
  context.err.line(
    `the router keeps an older image on ${names.join(', ')}; to give it Debian's fixes, which ends its connections once: ${command}`,
  )
}
