// `compose run`: starts the dependencies of a service, then one container with its settings.

import { randomBytes } from 'node:crypto'
import { homedir } from 'node:os'
import type { HostClient } from '../../connect/api/host-client.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { withPathsOfHost } from '../../spec/service/mounted-paths.ts'
import type { StreamingContext } from '../context.ts'
import { selectServices } from '../project/select-services.ts'
import { findShellFolder } from '../project/shell-folder.ts'
import { refuseCombination, type UpOptions } from '../up/request.ts'
import { runSteps } from '../up/step.ts'
import { agreeOnPlan } from '../up/up-project.ts'
import { connectOneOff } from './connect-one-off.ts'
import { type EnvironmentFlags, readEnvironment } from './environment.ts'
import { holdLease } from './lease.ts'
import { type OneOff, oneOffContainer } from './one-off-container.ts'
import { prepareOneOffSpec } from './one-off-spec.ts'
import { listOneOffs, removeOneOffs } from './one-offs.ts'
import { overrideService, type ServiceOverrides } from './overrides.ts'
import { createOneOff, runInBackground, runInForeground } from './run-container.ts'
import { chooseTargetHost, prepareTargetHost, type TargetHost } from './target-host.ts'
import { lostConnection, watchConnection } from './watch-connection.ts'

export type RunOptions = Omit<UpOptions, 'services'> &
  ServiceOverrides &
  EnvironmentFlags & {
    service: string
    name?: string
    rm?: boolean
    detach?: boolean
    useAliases?: boolean
    /** On unless it is false. */
    interactive?: boolean
    /** Absent: only on a terminal. */
    tty?: boolean | undefined
  }

/** Resolves to the exit code of the command. */
export const runOneOff = async (
  project: LoadedProject,
  options: RunOptions,
  context: StreamingContext,
): Promise<number> => {
  const { service, name, rm: autoRemove = false, useAliases = false, interactive = true } = options
  const { cwd, env, err } = context
  refuseCombination({ '--service-ports': options.servicePorts }, { '--publish': options.publish })
  const tty = chooseTty(options, context)
  const dependencies = selectServices(project, [service]).filter((other) => other !== service)
  const environment = await readEnvironment(options, project.source.variables, cwd)
  const surroundings = {
    environment,
    cwd: await findShellFolder(context),
    home: env['HOME'] ?? homedir(),
  }
  const overridden = overrideService(project, service, options, surroundings)

  const selected = options.deps === false ? [] : dependencies
  const upOptions = { ...options, services: selected, oneOff: service }
  const plan = await agreeOnPlan(project, upOptions, context)
  await runSteps(plan, context, 'deploy')
  const { host } = plan.state
  const extended = plan.up.replication?.extend(overridden.project) ?? overridden.project
  const spec = await prepareOneOffSpec(extended, service, plan, context)
  if (spec.templates || spec.uses_api)
    warn(err, 'a one-off container gets no templates and no API token from x-serfnode')
  await runSteps(plan, context)

  const slug = randomBytes(32).toString('hex')
  const identity = { project: project.name, service, slug, name }
  const oneOff: OneOff = { ...identity, spec, tty, interactive, autoRemove, useAliases }
  const target = await chooseTargetHost(host, oneOff, overridden.usesLocalPath)
  if (!target.isLocal && !err.hidesProgress) err.line(`running on ${target.name}`)
  const placed = { ...oneOff, spec: withPathsOfHost(spec, target.id) }
  return runOnHost(target, placed, { host, detach: options.detach ?? false }, context)
}

const chooseTty = (
  { tty, detach, interactive = true }: RunOptions,
  { stdin, out }: StreamingContext,
): boolean => {
  if (tty && interactive && !detach && !stdin.isTTY) {
    throw new CommandError('usage', '--tty: the input is not a terminal', {
      hint: 'leave out --tty, or add --interactive=false',
    })
  }
  return tty ?? (stdin.isTTY === true && out.isTty)
}

const runOnHost = async (
  target: TargetHost,
  oneOff: OneOff,
  { host, detach }: { host: HostClient; detach: boolean },
  context: StreamingContext,
): Promise<number> => {
  const { docker } = target
  const { slug, autoRemove } = oneOff
  const progress = createProgress(context.err)
  const isRemote = !target.isLocal || (await resolveEngineAddress(context)).type !== 'unix'
  const prepareContainer = async () => {
    const deps = { host, progress, context }
    const environment = await prepareTargetHost(target, oneOff.spec, deps).finally(progress.done)
    return oneOffContainer(oneOff, environment, await connectOneOff(target, oneOff, context.signal))
  }
  const ended = new AbortController()
  try {
    const [container, lease] = await Promise.all([
      prepareContainer(),
      autoRemove && !detach ? holdLease({ target, slug, needsHeartbeats: isRemote }) : undefined,
    ])
    context.signal.throwIfAborted()
    const id = await createOneOff(docker, oneOff, container)
    if (detach) {
      await runInBackground(docker, id, oneOff, context.signal)
      context.out.line(id)
      return 0
    }
    // Aborting also restores the terminal when the connection is lost.
    const signal = AbortSignal.any([context.signal, ended.signal])
    const running = runInForeground(docker, id, oneOff, { ...context, signal })
    const watching = isRemote ? [watchConnection(target, signal).then(() => running)] : []
    const code = await Promise.race([running, ...watching])
    lease?.release()
    return code
  } catch (error) {
    ended.abort()
    if (autoRemove) {
      await listOneOffs(docker, { slug })
        .then((oneOffs) => removeOneOffs(docker, oneOffs, { volumes: true }))
        .catch(() => {
          // The guard removes it when this process ends.
        })
    }
    const isDisconnect = isDockerError(error, 'closed') || isDockerError(error, 'unreachable')
    throw isDisconnect ? lostConnection(target.name, error) : error
  } finally {
    ended.abort()
  }
}
