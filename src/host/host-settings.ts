// Applies what `serfnode host set` has stored: restarts the agent when that changes, which leaves Serf
// and all containers running, and publishes the ports of the node's APIs on the host.
import { isDeepStrictEqual } from 'node:util'
import { type SharedSettings, saveHostSettings } from '../agent/host/settings/saved-settings.ts'
import { toHelperEngine } from '../agent/network/advertise-context.ts'
import type { BootRecord } from '../agent/node/boot.ts'
import { type LocalEngine, refreshLocalEngine } from '../agent/node/local-node.ts'
import type { PersistedTable } from '../cluster/store/table-file.ts'
import { parsePortConflict } from '../drivers/docker/diagnose.ts'
import { createWaker, runOnEachChange } from '../lib/async.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { pause } from '../lib/time.ts'
import { removeRelays } from '../network/advertise/relay/relay.ts'
import type { RelaySpec } from '../network/advertise/relay/relay-container.ts'
import { superviseRelay } from '../network/advertise/relay/supervise-relay.ts'
import { REPLICA_NETWORK } from '../runtime/replicas/replica-container.ts'
import type { HostSubnet } from '../runtime/replicas/service-addresses.ts'
import { readHostSettings, settingsHash } from '../scheduler/host-settings.ts'
import type { HostFacts } from '../scheduler/state.ts'
import { type HostPort, listHostPorts, PUBLISHED_APIS } from '../spec/settings/host-settings.ts'

export type HostSettingsOptions = {
  shared: SharedSettings
  boot: BootRecord
  isAgentRestart: boolean
  engine: LocalEngine
  net: HostSubnet
  table: PersistedTable
  onChange(): void
  onProblem(topic: string, problem: string | undefined): void
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
  log: Logger
  signal: AbortSignal
}

/** Lets the other hosts fetch the change, and the command get its response. */
const RESTART_DELAY_MS = 300

export const createHostSettings = (options: HostSettingsOptions) => {
  const { shared, boot, engine, net, table, onProblem, log, signal } = options
  const ports = listHostPorts(shared.effective)
  const hash = settingsHash(shared.stored)
  /** By API: why it is not published. Without an entry, its relay is still starting. */
  const relays = new Map<string, string | undefined>()

  const setRelay = (api: string, problem: string | undefined): void => {
    if (relays.has(api) && relays.get(api) === problem) return
    relays.set(api, problem)
    onProblem(`${api}_publish`, problem)
    options.onChange()
  }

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

  const publishPort = (port: HostPort): Promise<void> =>
    superviseRelay({
      purpose: port.api,
      docker: engine.docker,
      nodeId: engine.inspect.Id,
      spec: () => toRelaySpec(port),
      onRelay: () => setRelay(port.api, undefined),
      onProblem: (problem) => setRelay(port.api, problem),
      describeFailure: (error) => describeRelayFailure(port, error),
      wake: createWaker(),
      log,
      signal,
    })

  /** The previous agent's relays may no longer be wanted. Those of a previous node exited with it. */
  const publishPorts = async (): Promise<void> => {
    const unwanted = PUBLISHED_APIS.filter((each) => !ports.some(({ api }) => api === each))
    for (const api of options.isAgentRestart ? unwanted : []) {
      await removeRelays(engine.docker, engine.inspect.Id, api).catch(() => {
        // The engine does not answer. The relay then leads to a closed port, and exits with the node.
      })
    }
    await Promise.all(ports.map(publishPort))
  }

  const restartIfChanged = async (): Promise<void> => {
    if (isDeepStrictEqual(readHostSettings(table), shared.stored)) return
    await pause(RESTART_DELAY_MS, signal)
    if (signal.aborted) return
    const stored = readHostSettings(table)
    await table.save()
    await saveHostSettings(stored)
    log.info({}, 'the settings of the hosts have changed, restarting the agent')
    options.restart()
  }

  return {
    facts: (): Pick<HostFacts, 'appliedSettings'> => {
      if (hash === undefined || relays.size < ports.length) return {}
      const problems = [...shared.problems, ...relays.values()].filter((text) => text !== undefined)
      return { appliedSettings: { hash, problems } }
    },
    run: async (): Promise<void> => {
      onProblem('host settings', shared.problems.join('; ') || undefined)
      await Promise.all([runOnEachChange(table.changes(signal), restartIfChanged), publishPorts()])
    },
  }
}

const describeRelayFailure = ({ api, port }: HostPort, error: unknown): string =>
  parsePortConflict(error)
    ? `port ${port} is taken by another program; free it, or choose another port: serfnode host set ${api}_publish=PORT`
    : `port ${port} of ${api}_publish is not published: ${describeError(error)}`
