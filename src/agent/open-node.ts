import { mkdir } from 'node:fs/promises'
import { createOwnFacts } from '../catalog/own-facts.ts'
import type { Settings } from '../config/types.ts'
import { ownContainerId } from '../docker/own-container.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { VERSION } from '../lib/version.ts'
import { firstReach } from '../reach/own-reach.ts'
import { relayName } from '../reach/relay-body.ts'
import { readKeptRole } from './kept-role.ts'
import { findOwnEngine, NO_SOCKET, ownBoot } from './own-node.ts'
import { SHARED_DIR } from './paths.ts'
import { reachEngine, reachParts } from './reach-parts.ts'
import { createStatusFile } from './status.ts'

export type OpenNodeOptions = {
  settings: Settings
  warnings: readonly string[]
  log: Logger
  /** Ends the wait for an engine that does not answer. */
  signal: AbortSignal
}

/** What a node knows about itself before anything runs: its engine, who it is, its status file. */
export const openNode = async ({ settings, warnings, log, signal }: OpenNodeOptions) => {
  const containerId = await ownContainerId()
  const engine = await findOwnEngine(settings, containerId, { log, signal })
  const { boot, isAgentRestart, ...reached } = await ownBoot(settings, {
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
    reach: (name) => firstReach(reachParts({ settings, engine, name, log, signal })),
  })
  const kept = await readKeptRole()
  const own = createOwnFacts(settings, { ...boot, ...kept })
  const needs = [...new Set(settings.children.flatMap((one) => [...one.needs, ...one.wants]))]
  const status = createStatusFile(
    {
      ...own.facts(),
      id: boot.id,
      address: own.answer().service_ip,
      cluster: boot.cluster,
      version: VERSION,
      reach: boot.reach,
      ...(engine && boot.relay && { relay: relayName(reachEngine(engine, boot)) }),
      ...(needs.length > 0 && { needs }),
      phase: 'joining',
      warnings: [...warnings, ...(engine ? [] : [NO_SOCKET])],
      children: [],
    },
    log,
  )
  // These may be over while the node runs.
  status.about('networks', reached.warnings.join('; ') || undefined)
  for (const warning of status.current().warnings) log.warn({}, warning)
  await mkdir(SHARED_DIR, { recursive: true })
  return { engine, boot, kept, isAgentRestart, own, status, releasePorts: reached.releasePorts }
}
