import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Logger } from '../../lib/log.ts'
import type { Advice } from '../../lib/steps.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** What any part of the agent may use. Everything else that a part needs is passed by name. */
export type NodeContext = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | Advice | undefined): void
  log: Logger
  signal: AbortSignal
}
