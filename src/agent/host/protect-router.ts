import { runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { createSerialQueue } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import type { RouterStatus } from '../../network/router/router-config.ts'
import { ROUTER_NAME } from '../../network/router/router-container.ts'
import {
  assertOomScoreSet,
  oomScoreCommand,
  raiseCpuShares,
  tryProtection,
} from '../../runtime/health/protect-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { LocalEngine } from '../node/local-node.ts'

type RouterProtectionOptions = {
  engine: LocalEngine
  cluster: string
  /** Without that, the engine would refuse the router's too. */
  hasLoweredOwnScore(): Promise<boolean>
  log: Logger
  signal: AbortSignal
}

/** A helper that prints nothing in time is not run again, so this allows for a busy host. */
const HELPER_TIMEOUT_MS = 120_000

/** Returns a function to call with each new status of the router. It never rejects. */
export const createRouterProtection = (options: RouterProtectionOptions) => {
  const { docker, inspect: node } = options.engine
  const inTurn = createSerialQueue()
  let previous: 'plain' | 'tunnel' | undefined

  const raiseShares = () => raiseCpuShares(docker, ROUTER_NAME)

  /** By a helper: a privileged process in the router would run files that the router can change. */
  const lowerScore = async (): Promise<void> => {
    const labels = {
      [LABEL.helper]: 'oom-score',
      [LABEL.owner]: node.Id,
      [LABEL.cluster]: options.cluster,
    }
    const context = {
      docker,
      node: { id: node.Id, image: node.Image },
      labels,
      timeoutMs: HELPER_TIMEOUT_MS,
      signal: options.signal,
    }
    const output = await runNodeHelper(context, 'oom-score', {
      Entrypoint: oomScoreCommand('1'),
      Cmd: [],
      HostConfig: {
        NetworkMode: 'none',
        PidMode: `container:${ROUTER_NAME}`,
        // Unbound has a user of its own.
        CapAdd: ['SYS_RESOURCE', 'DAC_OVERRIDE'],
      },
    })
    assertOomScoreSet(output)
  }

  return async ({ applied }: RouterStatus): Promise<void> => {
    // wireguard-go is started through an exec, and so inherits nothing from the first process.
    const current = applied && (applied.tunnel ? 'tunnel' : 'plain')
    const hasNewProcesses = current !== undefined && current !== previous && previous !== 'tunnel'
    previous = current
    if (!hasNewProcesses) return
    await inTurn(async () => {
      await tryProtection('more CPU shares for the router', raiseShares, options)
      if (await options.hasLoweredOwnScore())
        await tryProtection('a lower OOM score for the router', lowerScore, options)
    })
  }
}
