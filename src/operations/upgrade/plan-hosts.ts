// The plan of an upgrade for the hosts that the user chose, and its wording. Pure.
import { CommandError } from '../../lib/command-error.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { HostView } from '../../views/placement-view.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'
import {
  chooseImage,
  findUpgradeObstacle,
  planSteps,
  type UpgradeSteps,
  type UpgradeTarget,
} from './plan-upgrade.ts'
import type { InstalledHost, SurveyedHost } from './survey-hosts.ts'

export type PlannedHost = InstalledHost & { steps: UpgradeSteps }
type HostPlan = PlannedHost | { name: string; problem: string }

/** No names mean all hosts. Throws CommandError `not-found`. */
export const planHosts = (
  hosts: readonly SurveyedHost[],
  names: readonly string[],
  target: UpgradeTarget,
): HostPlan[] => {
  const unknown = names.find((each) => !hosts.some(({ id, name }) => [id, name].includes(each)))
  if (unknown !== undefined) {
    const known = hosts.map(({ name }) => name).sort()
    throw new CommandError(
      'not-found',
      `there is no host ${unknown}; there are: ${known.join(', ')}`,
    )
  }
  return hosts
    .filter(({ id, name }) => names.length === 0 || names.includes(name) || names.includes(id))
    .map((host) => planHost(host, target))
}

const planHost = (host: SurveyedHost, target: UpgradeTarget): HostPlan => {
  const { name } = host
  if ('problem' in host) return { name, problem: `${host.problem}; run this again when it is back` }
  const steps = planSteps(host.installation, target)
  const problem = isPending({ steps }) && findUpgradeObstacle(host.installation, target.version)
  return problem ? { name, problem } : { ...host, steps }
}

export const isPending = ({ steps }: Pick<PlannedHost, 'steps'>): boolean =>
  steps.node || steps.router

/**
 * For hosts that cannot reach Debian's archive: the upgrades that an image at hand allows, whatever its
 * age. Undefined if there is none, or if that age was not the reason for a build.
 */
export const planWithoutBuild = (
  receivers: readonly PlannedHost[],
  all: readonly InstalledHost[],
  wanted: UpgradeTarget,
): { hosts: PlannedHost[]; target: UpgradeTarget } | undefined => {
  const target = { ...wanted, packagesSince: 0 }
  const hosts = receivers.filter(({ installation }) => planSteps(installation, target).node)
  const hasImages = (group: readonly PlannedHost[], goal: UpgradeTarget): boolean =>
    group.every(({ installation }) => chooseImage(all, installation.arch, goal, group))
  if (wanted.renewsRouters || hosts.length === 0 || hasImages(receivers, wanted)) return undefined
  return hasImages(hosts, target) ? { hosts, target } : undefined
}

export const describePlan = (plan: HostPlan, target: UpgradeTarget): string => {
  if ('problem' in plan) return `${plan.name}: cannot be upgraded`
  const { name, steps, installation } = plan
  const { version } = buildIdentityOf(installation.node)
  const isSameVersion = version === target.version
  const parts = [
    isSameVersion ? version : `${version} -> ${target.version}`,
    steps.node && isSameVersion && 'new image',
    isSameVersion &&
      installation.node.packagesAt < target.packagesSince &&
      "Debian's current packages",
    steps.router && 'new router',
    !isPending(plan) && 'up to date',
  ]
  return `${name}: ${parts.filter(Boolean).join(', ')}`
}

export const describeVersions = (hosts: readonly HostView[]): string => {
  const describe = (host: HostView): string =>
    `${host.name} ${(isHostReporting(host) && host.version) || 'unknown'}`
  return `the hosts now run: ${hosts
    .filter(({ left }) => !left)
    .map(describe)
    .join(', ')}`
}
