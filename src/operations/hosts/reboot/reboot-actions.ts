// All that a reboot reads and does outside. The link outlasts the reboot of the host that it goes through.
import type { ApiBody } from '../../../api/schema/components.ts'
import { createHostClient } from '../../../connect/api/host-client.ts'
import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { deadlineSignal, pollUntil } from '../../../lib/time.ts'
import type { DiagnosedPlacement } from '../../../views/diagnosis/problem.ts'
import type { StreamingContext } from '../../context.ts'
import { assertNoProblems, openReplicaControl } from '../../lifecycle/replica-control.ts'
import { targetName } from '../../lifecycle/replica-target.ts'
import { startReplicas } from '../../lifecycle/start-replicas.ts'
import { stopReplicas } from '../../lifecycle/stop-replicas.ts'
import { requireLastCopies } from '../../volumes/copy-now.ts'
import { findHostView, openHostAccess } from '../../volumes/host-access.ts'
import { moveService } from '../../volumes/move-service.ts'
import { awaitCluster } from '../await-cluster.ts'
import { followMoves, hostPath } from '../follow-moves.ts'
import { readBootId, readOwnBootId, requireRebootable, sendReboot } from './host-shell.ts'

export type RebootActions = Awaited<ReturnType<typeof openRebootActions>>

const POLL_MS = 1_000
/** A connection through a host that was switched off may hang without an error. */
const CHECK_TIMEOUT_MS = 45_000

/** Hosts are given by their ids. */
export const openRebootActions = async (context: StreamingContext) => {
  const { signal } = context
  let gateway = await requireHost(context)

  const readView = async (): Promise<DiagnosedPlacement> => {
    const read = () =>
      createHostClient(gateway.docker, gateway.id, signal, CHECK_TIMEOUT_MS).hosts()
    return read().catch(async () => {
      await context.engine.cluster?.reconnect()
      gateway = await requireHost(context)
      return read()
    })
  }
  const openCluster = async () => ({ placement: await readView(), local: gateway })
  const openShell = async (id: string) => openHostAccess(await openCluster(), id)
  const findTargets = async (id: string, names: readonly string[]) => {
    const control = await openReplicaControl(gateway, context)
    const targets = (await control.targets()).filter(
      (target) => target.view?.host === id && names.includes(targetName(target)),
    )
    return { control, targets }
  }

  return {
    readView,
    awaitCluster: () => awaitCluster(gateway),
    simulateDrain: (id: string) => gateway.get('/v1/hosts', { drained: id }),
    poll: async (isOver: () => Promise<boolean>, timeoutMs: number): Promise<boolean> =>
      Boolean(await pollUntil(isOver, { timeoutMs, intervalMs: POLL_MS, signal })),
    /** From the host itself: the ids of its boot, and of its node's present run. */
    inspectHost: async (id: string) => {
      const placement = await readView()
      const limit = deadlineSignal(CHECK_TIMEOUT_MS, signal)
      const local = createHostClient(gateway.docker, gateway.id, limit)
      const shell = await openHostAccess({ local, placement }, id)
      const boot = await readBootId(shell, limit)
      return { boot, member: findHostView(await shell.connect(limit).hosts(), id).member }
    },
    isOwnMachine: async (id: string, isGateway: boolean): Promise<boolean> =>
      (isGateway && (await resolveEngineAddress(context)).type === 'unix') ||
      (await readBootId(await openShell(id), signal)) === (await readOwnBootId()),
    requireRebootable: async (id: string, command: string) =>
      requireRebootable(await openShell(id), command, signal),
    /** An empty value removes a label. */
    updateHost: async (id: string, update: ApiBody<'HostOrder'>) => {
      await gateway.post(hostPath(id), update)
    },
    drain: async (id: string, update: ApiBody<'HostOrder'>) => {
      await followMoves(gateway, hostPath(id), update, context, { report: () => {} })
    },
    rebalance: async () => {
      await followMoves(gateway, '/v1/rebalance', undefined, context)
    },
    moveService: async (move: Parameters<typeof moveService>[1]) => {
      await moveService(await openCluster(), move, context)
    },
    copyVolumes: async (id: string) => requireLastCopies(await openCluster(), id, context),
    stopReplicas: async (id: string, names: readonly string[]) => {
      const { control, targets } = await findTargets(id, names)
      assertNoProblems(await stopReplicas(control, targets, { skipsCopies: true }))
    },
    startReplicas: async (id: string, names: readonly string[], timeoutMs: number) => {
      const { control, targets } = await findTargets(id, names)
      const deadline = performance.now() + timeoutMs
      assertNoProblems(await startReplicas(control, targets, { deadline }))
    },
    sendReboot: async (id: string, command: string) =>
      sendReboot(await openShell(id), command, signal),
  }
}
