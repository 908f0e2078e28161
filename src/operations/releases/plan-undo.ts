// Decides what undoing a deploy does to each service that it changed. Pure.

import { CommandError } from '../../lib/command-error.ts'
import type { DeployView, ReleaseView } from '../../views/release-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { deployName, formatRelease, releaseName } from '../../views/text/release-id.ts'
import { hasUnrecordedDeploy } from '../migrations/unrecorded-deploys.ts'

/** Of one project, the newest first. */
export type ProjectHistory = {
  project: string
  deploys: readonly DeployView[]
  releases: readonly ReleaseView[]
  services: readonly ServiceView[]
}

export type UndoPlan = {
  deploy: DeployView & { name: string }
  returns: readonly { service: ServiceView; release: ReleaseView & { name: string } }[]
  /** They have their earlier version again, by a failed update or another rollback. */
  back: readonly ServiceView[]
  /** What is not undone, in lines for the user. */
  kept: readonly string[]
}

/** Without a name, it takes the last deploy. `serfnode` begins the commands in hints. Throws CommandError. */
export const planUndo = (
  history: ProjectHistory,
  requested: string | undefined,
  serfnode: string,
): UndoPlan => {
  const { project, deploys, releases, services } = history
  const refuse = (reason: string): never => {
    throw new CommandError('conflict', `${reason}; nothing was rolled back`, {
      hint: [
        `see the releases and deploys: ${serfnode} history -p ${project}`,
        `for one service: ${serfnode} rollback ${project}/SERVICE --to RELEASE`,
        ...(deploys.length > 1
          ? [`for another deploy: ${serfnode} rollback -p ${project} --deploy NUMBER`]
          : []),
      ].join('\n'),
    })
  }
  const deploy =
    requested === undefined
      ? (findLastDeploy(history) ??
        refuse(`the last deploy of ${project} was made by a version that did not record deploys`))
      : (deploys.find((each) => deployName(each, deploys) === requested) ??
        refuse(`${project} has no deploy ${requested}`))
  const name = deployName(deploy, deploys)
  const changed = deploy.released.map((change) => ({
    ...change,
    current: services.find((each) => each.name === change.service && each.state !== 'stopping'),
  }))
  const undoable = changed.flatMap(({ current, ...change }) =>
    current && !explainKept({ ...change, current }) ? { ...change, current } : [],
  )
  const kept = [
    ...changed.flatMap((change) => explainKept(change) ?? []),
    ...listOtherChanges(deploy),
  ]
  if (undoable.length === 0)
    refuse(`deploy ${name} of ${project} updated no service that can be rolled back`)
  const back = undoable.flatMap(({ current, before }) =>
    current.version === before ? current : [],
  )
  const returns = undoable
    .filter(({ current }) => !back.includes(current))
    .map(({ service, version, before, current }) => {
      if (current.version !== version)
        refuse(`${service} has changed since deploy ${name}, to ${formatRelease(current)}`)
      const release =
        releases.find(
          (each) => each.service === service && each.version === before && each.restore,
        ) ?? refuse(`the settings that ${service} had before deploy ${name} are no longer kept`)
      return { service: current, release: { ...release, name: releaseName(release, releases) } }
    })
  return { deploy: { ...deploy, name }, returns, back, kept }
}

/** Undefined if the last one was not recorded. */
const findLastDeploy = ({ deploys, releases }: ProjectHistory): DeployView | undefined => {
  const last = deploys.find((deploy) => !isOverruled(deploy, releases))
  return hasUnrecordedDeploy(releases, last) ? undefined : last
}

/** A partition has ended, and the other side's changes have replaced all of its releases. */
const isOverruled = ({ number, host }: DeployView, releases: readonly ReleaseView[]): boolean => {
  const own = releases.filter((release) => release.deploy === number && release.host === host)
  return own.length > 0 && own.every(({ outcome }) => outcome === 'overruled')
}

type ServiceChange = DeployView['released'][number] & { current: ServiceView | undefined }

/** Undefined if the service can be rolled back. */
const explainKept = ({ service, before, current }: ServiceChange): string | undefined => {
  if (!current) return `${service}: has been removed since, and stays removed`
  if (current.schedule) return `${service}: a scheduled job; it keeps its new version`
  if (current.run !== undefined)
    return `${service}: a job; it is not run, and its changes to data stay`
  return before === undefined ? `${service}: was added, and stays` : undefined
}

const listOtherChanges = ({ removed, settings }: DeployView): string[] => [
  ...removed.map((service) => `${service}: was removed, and stays removed`),
  ...settings,
]
