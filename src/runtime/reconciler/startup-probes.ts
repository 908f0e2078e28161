import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { TrackedTask } from './task.ts'

const PAUSES = { firstMs: 200, maxMs: 5_000 }
/** As the engine does where the check says nothing. */
const TIMEOUT_MS = 30_000

type Run = { child: string } & Pick<ObservedContainer, 'id' | 'startedAt'>
type Shown = { state: string; container?: ObservedContainer }

/**
 * Runs the health checks of children that have just started, until one succeeds. The engine waits for the
 * interval of the check first, half a minute as a rule, and nobody should wait so long for a name.
 */
export const createEarlyChecks = ({
  docker,
  onSuccess,
  signal,
}: {
  docker: Pick<RuntimeDocker, 'inspectContainer' | 'exec'>
  onSuccess: (child: string, run: Run) => void
  signal: AbortSignal
}) => {
  const running = new Map<string, AbortController>()

  const check = async (run: Run, until: AbortSignal): Promise<void> => {
    const { Config } = await docker.inspectContainer(run.id)
    const cmd = commandOf(Config)
    if (cmd === undefined) return
    const timeoutMs = (Config.Healthcheck?.Timeout ?? 0) / 1e6 || TIMEOUT_MS
    for (let tries = 0; !until.aborted; tries++) {
      await pause(backoffMs(tries, PAUSES), until)
      if (until.aborted) return
      const ended = await docker.exec(run.id, { cmd, timeoutMs, signal: until }).catch(() => {
        // It does not run any more, or the check hangs: the next look at the engine tells.
      })
      if (ended?.exitCode === 0) return onSuccess(run.child, run)
    }
  }

  return {
    /** Checks those that run without a verdict, and no others any more. */
    want: (
      children: readonly Pick<TrackedTask, 'settings' | 'history'>[],
      decisions: ReadonlyMap<string, Shown>,
    ): void => {
      const wanted = new Map<string, Run>()
      for (const { settings, history } of children) {
        const { state, container } = decisions.get(settings.name) ?? {}
        if (state !== 'running' || container?.health?.status !== 'starting') continue
        const { id, startedAt } = container
        const run = { child: settings.name, id, startedAt }
        if (!history.run?.isChecked) wanted.set(`${id} ${startedAt}`, run)
      }
      for (const [key, one] of running) {
        if (wanted.has(key)) continue
        one.abort()
        running.delete(key)
      }
      for (const [key, run] of wanted) {
        if (running.has(key)) continue
        const end = new AbortController()
        running.set(key, end)
        check(run, AbortSignal.any([signal, end.signal])).catch(() => {
          // The container is gone.
        })
      }
    },
  }
}

/** The check as a command to run in the container; undefined: there is none. */
const commandOf = ({
  Healthcheck,
  Shell,
}: Pick<ContainerInspect['Config'], 'Healthcheck' | 'Shell'>): string[] | undefined => {
  const [kind, ...words] = Healthcheck?.Test ?? []
  if (kind === 'CMD') return words
  return kind === 'CMD-SHELL' ? [...(Shell ?? ['/bin/sh', '-c']), ...words] : undefined
}
