import { mkdir } from 'node:fs/promises'
import { createLocalNodeState } from '../cluster/catalog/local-node-state.ts'
import { getSelfContainerId } from '../drivers/docker/self-container.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { VERSION } from '../lib/version.ts'
import { makeReachableAtStartup } from '../network/advertise/make-reachable.ts'
import { relayName } from '../network/advertise/relay/relay-container.ts'
import { listDependencies } from '../runtime/children/dependencies.ts'
import type { Settings } from '../spec/types.ts'
import { toAdvertiseOptions, toHelperEngine } from './network/advertise-context.ts'
import { connectLocalEngine, describeMachine, loadBoot, NO_SOCKET } from './node/local-node.ts'
import { SHARED_DIR } from './node/paths.ts'
import { readSavedRole, resumeRole } from './node/saved-role.ts'
import { followDamageWarnings, logDamagedFiles } from './node/state-files.ts'
import { createStatusFile } from './node/status.ts'

type OpenNodeOptions = {
  settings: Settings
  warnings: readonly string[]
  log: Logger
  /** Aborts the wait for an engine that does not answer. */
  signal: AbortSignal
}

/** The first step of startup: finds the engine, loads the node's identity and creates its status. */
export const openNode = async ({ settings, warnings, log, signal }: OpenNodeOptions) => {
  logDamagedFiles(log)
  const containerId = await getSelfContainerId()
  const engine = await connectLocalEngine(settings, containerId, { log, signal })
  const { boot, isAgentRestart, ...advertised } = await loadBoot(settings, {
    now: Date.now,
    containerId: engine?.inspect.Id ?? containerId,
    labels: engine?.inspect.Config.Labels,
    host: async () => {
      const info = await engine?.docker.info().catch((error: unknown) => {
        log.warn(
          { error: describeError(error) },
          'could not ask the engine for the name of the host',
        )
      })
      return info?.Name
    },
    reach: (name) =>
      makeReachableAtStartup(toAdvertiseOptions({ settings, engine, name, log, signal })),
  })
  if (engine && settings.host) {
    const { unmarkHostRemoval } = await import('../runtime/volumes/removal-marker.ts')
    unmarkHostRemoval(engine.docker).catch((error: unknown) => {
      log.warn(
        { error: describeError(error) },
        'could not cancel any unfinished removal of this host',
      )
    })
  }
  const machine = await describeMachine(boot)
  const savedRole = resumeRole(await readSavedRole(), machine)
  const localNode = createLocalNodeState(settings, { ...boot, ...savedRole })
  const needs = listDependencies(settings.children)
  const status = createStatusFile(
    {
      ...localNode.advertisement(),
      id: boot.id,
      address: localNode.answer().service_ip,
      cluster: boot.cluster,
      version: VERSION,
      reach: boot.reach,
      ...(engine && boot.relay && { relay: relayName(toHelperEngine(engine, boot)) }),
      ...(needs.length > 0 && { needs }),
      phase: 'joining',
      warnings: [...warnings, ...(engine ? [] : [NO_SOCKET])],
      children: [],
    },
    log,
  )
  // Set by topic, because these warnings can be resolved while the node runs.
  status.setWarning('networks', advertised.warnings.join('; ') || undefined)
  for (const warning of status.current().warnings) log.warn({}, warning)
  void followDamageWarnings(
    (current) => status.setWarning('damaged files', current.join('; ') || undefined),
    signal,
  )
  await mkdir(SHARED_DIR, { recursive: true })
  return {
    engine,
    boot,
    savedRole,
    isAgentRestart,
    localNode,
    status,
    releasePorts: advertised.releasePorts,
  }
}
