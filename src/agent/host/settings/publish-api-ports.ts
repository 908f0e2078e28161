import { parsePortConflict } from '../../../drivers/docker/diagnose.ts'
import { createWaker, runTogether } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Advice } from '../../../lib/steps.ts'
import { removeRelays } from '../../../network/advertise/relay/relay.ts'
import type { RelaySpec } from '../../../network/advertise/relay/relay-container.ts'
import { superviseRelay } from '../../../network/advertise/relay/supervise-relay.ts'
import { REPLICA_NETWORK } from '../../../runtime/replicas/replica-network.ts'
import type { HostPort } from '../../../spec/settings/host-settings.ts'
import { PUBLISHED_APIS } from '../../../spec/settings/host-settings.ts'
import { toHelperEngine } from '../../network/advertise-context.ts'
import { refreshLocalEngine } from '../../node/local-node.ts'
import type { HostContext } from '../host-context.ts'

/** Publishes the ports of the node's APIs on the host, each through a relay, until `stop` aborts. */
export const publishApiPorts = async (
  { node: { boot, isAgentRestart, log }, engine, net }: HostContext,
  ports: readonly HostPort[],
  onRelay: (api: string, problem: Advice | undefined) => void,
  stop: AbortSignal,
): Promise<void> => {
  const toRelaySpec = async ({ api, port, ...address }: HostPort): Promise<RelaySpec> => {
    const { Networks } = (await refreshLocalEngine(engine)).inspect.NetworkSettings
    const network = boot.relay?.network ?? REPLICA_NETWORK
    const { node, labels } = toHelperEngine(engine, boot)
    return {
      purpose: api,
      node,
      labels: labels.relay,
      network,
      target: Networks[network]?.IPAddress || net.node,
      ports: [
        { use: 'service', container: port, host: port, protocol: 'tcp', fixed: true, ...address },
      ],
    }
  }

  const publishPort =
    (port: HostPort) =>
    (signal: AbortSignal): Promise<void> =>
      superviseRelay({
        purpose: port.api,
        docker: engine.docker,
        nodeId: engine.inspect.Id,
        spec: () => toRelaySpec(port),
        onRelay: () => onRelay(port.api, undefined),
        onProblem: (problem) => onRelay(port.api, problem),
        describeFailure: (error) => describeRelayFailure(port, error),
        wake: createWaker(),
        log,
        signal,
      })

  // The previous agent's relays may no longer be wanted. Those of a previous node exited with it.
  const unwanted = PUBLISHED_APIS.filter((each) => !ports.some(({ api }) => api === each))
  for (const api of isAgentRestart ? unwanted : []) {
    await removeRelays(engine.docker, engine.inspect.Id, api).catch(() => {
      // The engine does not answer. The relay then leads to a closed port, and exits with the node.
    })
  }
  await runTogether(stop, ports.map(publishPort))
}

const describeRelayFailure = ({ api, port }: HostPort, error: unknown): Advice =>
  parsePortConflict(error)
    ? {
        text: `port ${port} is taken by another program`,
        steps: [
          {
            text: 'free it, or choose another port',
            command: `serfnode host set ${api}_publish=PORT`,
          },
        ],
      }
    : { text: `port ${port} of ${api}_publish is not published: ${describeError(error)}` }
