// Decides what `serfnode rollback` returns a service to, and what the user must know before. Pure.

import { CommandError } from '../../lib/command-error.ts'
import type { ReleaseView } from '../../views/release-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { releaseName } from '../../views/text/release-id.ts'
import { requireRelease } from './release-names.ts'

export type RollbackPlan = {
  service: ServiceView
  /** Absent if there is nothing to return to. The node then refuses, and says why. */
  target?: {
    version: string
    image: string
    /** Absent on a node that keeps no history. */
    release?: ReleaseView & { name: string }
    /** The variables, secrets and configs that get an old value. */
    oldSecrets: readonly string[]
  }
}

/**
 * The services that an unfinished rollback has dealt with already. The command that is repeated
 * must not take them forward again. Once all have finished, a second rollback undoes the first.
 */
export const findBegunRollbacks = (services: readonly ServiceView[]): ServiceView[] =>
  services.some(({ rollback }) => rollback === 'running' || rollback === 'queued')
    ? services.filter(({ rollback }) => rollback === 'running' || rollback === 'done')
    : []

/** How a node names variables, secrets and configs among the settings that differ. */
const SECRET_SETTING = /^(\$|secret |file |configs or secrets$)/

/** Without `to`, it returns to the previous stable version. Throws CommandError. */
export const planRollback = (
  service: ServiceView,
  history: readonly ReleaseView[],
  to: string | undefined,
): RollbackPlan => {
  const { project, name, previous, run } = service
  const releases = history.filter((each) => each.project === project && each.service === name)
  const withName = (release: ReleaseView) => ({ ...release, name: releaseName(release, releases) })
  if (run !== undefined) return { service }
  if (to !== undefined) {
    const release = requireRelease(name, releases, to)
    if (!release.restore) throw notKept(name, to)
    const { version, image, restore } = release
    const oldSecrets = restore.old_secrets
    return {
      service,
      target: { version, image: image.name, release: withName(release), oldSecrets },
    }
  }
  if (!previous) return { service }
  const { version, image, differs } = previous
  const ofVersion = releases.filter((each) => each.version === version)
  const release =
    ofVersion.find(({ outcome }) => outcome === 'superseded' || outcome === 'deployed') ??
    ofVersion[0]
  const oldSecrets =
    release?.restore?.old_secrets ?? differs.filter((setting) => SECRET_SETTING.test(setting))
  return {
    service,
    target: { version, image, oldSecrets, ...(release && { release: withName(release) }) },
  }
}

const notKept = (service: string, release: string): CommandError =>
  new CommandError(
    'conflict',
    `the settings of release ${release} of ${service} are no longer kept`,
    {
      hint: [
        {
          text: 'down deletes them, and of large ones only the newest stay; to deploy it again, restore its files and run',
          command: 'serfnode up',
        },
      ],
    },
  )
