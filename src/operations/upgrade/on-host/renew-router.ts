import type { Docker } from '../../../drivers/docker/client.ts'
import { removeHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { probeTunnels } from '../../doctor/probe-tunnels.ts'
import type { NodeSession } from '../../replace-node/session.ts'
import { findRouter } from '../read-installation.ts'
import { untilNoProblem } from './confirm-return.ts'

/** What works in a router. `tunnels` counts the hosts that answer it. */
type RouterHealth = { isConfigured: boolean; tunnels: number }

const HAS_RULES_AND_DNS = embedScript('./has-rules-and-dns.sh', import.meta.url)

/**
 * Returns a function that makes the node recreate the router, unless the router already runs `image`,
 * and waits until the new router works as the old one did. `image` must be that of the running node.
 */
export const prepareRouterRenewal = async (session: NodeSession) => {
  const { docker } = session
  const present = await findRouter(docker)
  const expected = present?.State.Running
    ? await examine(docker, present.Id, session.signal)
    : { isConfigured: false, tunnels: 0 }

  const renew = async (image: string): Promise<void> => {
    const old = await findRouter(docker)
    if (old && old.Image !== image) await removeHelper(docker, old.Id, { removesVolumes: true })
    await untilNoProblem(async (signal) => {
      const router = await findRouter(docker)
      if (router?.Image !== image || !router.State.Running || router.State.Restarting)
        return 'the new router does not run'
      return findRouterProblem(expected, await examine(docker, router.Id, signal))
    }, session)
  }
  /** Keeps a router that has not been replaced. */
  const undo = async (image: string): Promise<void> => {
    if ((await findRouter(docker))?.Id !== present?.Id) await renew(image)
  }
  return { renew, undo }
}

const examine = async (docker: Docker, id: string, signal: AbortSignal): Promise<RouterHealth> => {
  const { exitCode } = await docker.exec(id, { cmd: ['sh', '-c', HAS_RULES_AND_DNS], signal })
  const { peers } = await probeTunnels({ docker, signal }, id)
  return {
    isConfigured: exitCode === 0,
    tunnels: peers.filter(({ isAnswering }) => isAnswering).length,
  }
}

export const findRouterProblem = (before: RouterHealth, now: RouterHealth): string | undefined => {
  if (before.isConfigured && !now.isConfigured) return 'the new router lacks its rules or its DNS'
  return now.tunnels < before.tunnels
    ? `the new router reaches only ${now.tunnels} of ${before.tunnels} other hosts`
    : undefined
}
