import type { Advice } from '../../../lib/steps.ts'
import { pollUntil } from '../../../lib/time.ts'
import { findClusterListeners, judgeBinding } from '../../../network/advertise/cluster-listeners.ts'
import { readAddressInputs } from '../../network/host-address.ts'
import type { HostContext } from '../host-context.ts'

const PATIENCE = { timeoutMs: 60_000, intervalMs: 500 }
const RECHECK_MS = 10_000

/**
 * Reports when the engine shows the cluster's ports where `cluster_bind` wants them, or why it does
 * not. Resolves once that is settled.
 */
export const confirmBinding = async (
  { node: { settings, boot }, engine }: HostContext,
  report: (problem: string | Advice | undefined) => void,
  signal: AbortSignal,
): Promise<void> => {
  if (boot.ports_at === 'own') return report(boot.problem)
  const isForeign = settings.cluster_bind === 'address' && boot.bind_ip === undefined
  // If the inputs have changed, this agent is about to restart, and the next one rebinds the ports.
  const isCurrent = boot.address_inputs === (await readAddressInputs(settings))
  const check = async (): Promise<{ problem?: Advice } | undefined> => {
    if (!isCurrent) return undefined
    const running = await engine.docker.listContainers().catch(() => [])
    const listeners = findClusterListeners(running, engine.inspect.Id, boot.serf_port)
    const fixed = { problem: describeFixed(boot.serf_ip) }
    if (isForeign) return listeners.fixed.length > 0 ? fixed : { problem: describeForeign(boot) }
    return { applied: {}, fixed, pending: undefined }[judgeBinding(listeners, boot.bind_ip)]
  }
  let result = await pollUntil(check, { ...PATIENCE, signal })
  while (!result && !signal.aborted) {
    report("cluster_bind is not applied yet; this host's other warnings say why")
    result = await pollUntil(check, { ...PATIENCE, intervalMs: RECHECK_MS, signal })
  }
  if (result) report(result.problem)
}

const describeFixed = (address: string): Advice => ({
  text: "cluster_bind does not apply, because the node's own container publishes the ports",
  steps: [
    {
      text: 'start it again without -p, or replace it with',
      command: `serfnode host add ${address}`,
    },
  ],
})

const describeForeign = ({ serf_ip, name }: HostContext['node']['boot']): Advice => ({
  text: 'cluster_bind does not apply, because no interface of this host has its SERF_IP',
  steps: [{ text: 'behind NAT, run', command: `serfnode host address ${name} ${serf_ip}` }],
})
