import {
  connectClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import { localRegistryLogins } from '../../connect/engine/connect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { ResourceChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { inspectUsableImage, pullImage } from './pull-image.ts'
import { reasonToSkipPull } from './pull-policy.ts'
import { withImageReports } from './report-images.ts'
import { findService, hookImages, type ImageUse, imageKey, mainImage } from './service-images.ts'

export type PullFlags = {
  policy?: string
  quiet?: boolean
  ignoreBuildable?: boolean
  ignorePullFailures?: boolean
}

const imagesToPull = (project: LoadedProject, names: readonly string[], flags: PullFlags) =>
  names.flatMap((name) => {
    const main = mainImage(project, name, { pull: flags.policy })
    const isIgnored = !main.isNamed || (flags.ignoreBuildable && findService(project, name).build)
    return [...(isIgnored ? [] : [main]), ...hookImages(project, main)]
  })

/** The pulls that `pullOnAllHosts` would try. No registry is asked. */
export const planPulls = async (
  project: LoadedProject,
  names: readonly string[],
  flags: PullFlags,
  context: OperationContext,
): Promise<ResourceChange[]> => {
  const { engines } = await connectClusterEngines(context)
  const uses = imagesToPull(project, names, flags)
  const listDue = async ({ docker }: HostEngine): Promise<string[]> => {
    const images = await Promise.all(uses.map((use) => inspectUsableImage(docker, use)))
    return uses.flatMap((use, index) => (reasonToSkipPull(use, images[index]) ? [] : use.ref))
  }
  const due = new Set(await readEachEngine(engines, listDue, context))
  return [...due].map((name) => ({ kind: 'Image', name, action: 'pull' }))
}

/**
 * Pulls each image on this host, and then on the others at once. Only a failure on this host counts:
 * another one may have no access to the registry, and gets its images from its peers.
 */
export const pullOnAllHosts = async (
  project: LoadedProject,
  names: readonly string[],
  flags: PullFlags,
  context: OperationContext,
): Promise<void> => {
  const { env, err, signal } = context
  const { engines } = await connectClusterEngines(context, { logins: localRegistryLogins(env) })
  const progress = flags.quiet ? undefined : createProgress(err)
  const attempted = new Set<string>()

  const pullOn = async ({ docker, host, isLocal }: HostEngine, use: ImageUse): Promise<void> => {
    const service = isLocal ? use.service : `${use.service} on ${printable(host)}`
    const key = `${imageKey(use)} ${host}`
    if (attempted.has(key)) return
    const reason = reasonToSkipPull(use, await inspectUsableImage(docker, use))
    if (reason && isLocal) progress?.update(`${service}: skipped ${use.ref}, since ${reason}`)
    if (reason) return
    attempted.add(key)
    await withImageReports(docker, { isForDeploy: false, context }, (reporting) =>
      pullImage(reporting, { ...use, service }, { progress, err, signal }),
    )
  }
  const warnOf = (error: unknown): void => {
    signal.throwIfAborted()
    progress?.done()
    warn(err, describeError(error))
  }

  const mustBuild: string[] = []
  for (const use of imagesToPull(project, names, flags)) {
    try {
      for (const engine of engines.filter(({ isLocal }) => isLocal)) await pullOn(engine, use)
      const others = engines.filter(({ isLocal }) => !isLocal)
      await Promise.all(others.map((engine) => pullOn(engine, use).catch(warnOf)))
    } catch (error) {
      const { build, image } = findService(project, use.service)
      if (build && image === use.ref) mustBuild.push(use.service)
      else if (!flags.ignorePullFailures) throw error
      warnOf(error)
    } finally {
      progress?.done()
    }
  }
  if (mustBuild.length === 0 || flags.ignorePullFailures) return
  throw new CommandError('failed', `could not pull the images of ${mustBuild.join(', ')}`, {
    hint: [
      { text: 'build them', command: `serfnode compose build ${mustBuild.join(' ')}` },
      { text: 'or skip them with --ignore-buildable' },
    ],
  })
}
