// Applies what `serfnode host set` has stored: restarts the agent when that changes, which leaves Serf
// and all containers running, and publishes the ports of the node's APIs on the host.

import { isDeepStrictEqual } from 'node:util'
import type { PersistedTable } from '../cluster/store/table-file.ts'
import { runOnEachChange, runTogether } from '../lib/async.ts'
import type { Logger } from '../lib/log.ts'
import { toWarnings } from '../lib/steps.ts'
import { pause, untilAborted } from '../lib/time.ts'
import { readHostSettings, settingsHash } from '../scheduler/host-settings.ts'
import type { HostFacts } from '../scheduler/state.ts'
import type { HostSettings } from '../spec/settings/host-settings.ts'
import {
  type HostPort,
  listHostPorts,
  type SharedSettings,
} from '../spec/settings/host-settings.ts'
import type { ProblemReporter } from './environment.ts'

type Problem = Parameters<ProblemReporter>[1]

type HostSettingsOptions = {
  shared: SharedSettings
  table: PersistedTable
  /** Saves the settings with which the next agent starts. */
  saveSettings(settings: HostSettings): Promise<void>
  /** Runs a relay for each port until the signal aborts, and reports whether it works. */
  publishPorts(
    ports: readonly HostPort[],
    onRelay: (api: string, problem: Problem) => void,
    signal: AbortSignal,
  ): Promise<void>
  /** Reports whether the cluster's ports listen where `cluster_bind` says. */
  confirmBinding(report: (problem: Problem) => void, signal: AbortSignal): Promise<void>
  onChange(): void
  onProblem: ProblemReporter
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
  log: Logger
  signal: AbortSignal
}

/** Lets the other hosts fetch the change, and the command get its response. */
const RESTART_DELAY_MS = 300

export const createHostSettings = (options: HostSettingsOptions) => {
  const { shared, table, onProblem, log } = options
  const ports = listHostPorts(shared.effective)
  const hash = settingsHash(shared.stored)
  const hasBinding = shared.effective.cluster_bind !== undefined
  /** By setting: why it has no effect. Without an entry, its relay is still starting. */
  const relays = new Map<string, Problem>()

  const setRelay = (setting: string, problem: Problem): void => {
    if (relays.has(setting) && isDeepStrictEqual(relays.get(setting), problem)) return
    relays.set(setting, problem)
    onProblem(setting, problem)
    options.onChange()
  }

  const confirmBinding = async (signal: AbortSignal): Promise<void> => {
    await options.confirmBinding((problem) => setRelay('cluster_bind', problem), signal)
    await untilAborted(signal)
  }

  const restartIfChanged = async (signal: AbortSignal): Promise<void> => {
    if (isDeepStrictEqual(readHostSettings(table), shared.stored)) return
    await pause(RESTART_DELAY_MS, signal)
    if (signal.aborted) return
    const stored = readHostSettings(table)
    await table.save()
    await options.saveSettings(stored)
    log.info({}, 'the settings of the hosts have changed, restarting the agent')
    options.restart()
  }

  return {
    facts: (): Pick<HostFacts, 'appliedSettings'> => {
      if (hash === undefined || relays.size < ports.length + Number(hasBinding)) return {}
      const problems = [...shared.problems, ...relays.values()].filter((each) => each !== undefined)
      const { warnings, ...steps } = toWarnings(problems)
      return { appliedSettings: { hash, problems: warnings, ...steps } }
    },
    run: async (): Promise<void> => {
      onProblem('host settings', shared.problems.join('; ') || undefined)
      await runTogether(options.signal, [
        (signal) => runOnEachChange(table.changes(signal), () => restartIfChanged(signal)),
        (signal) =>
          options.publishPorts(
            ports,
            (api, problem) => setRelay(`${api}_publish`, problem),
            signal,
          ),
        ...(hasBinding ? [confirmBinding] : []),
      ])
    },
  }
}
