import type { ComposeProject, ComposeService } from '../../../src/spec/compose/model.ts'

export type Difference = { object: string; field: string; compose: unknown; serfnode: unknown }

export type KnownDifference = {
  /** How the page names it. */
  name: string
  /** `service` is the container's service as Compose reads it. */
  covers(difference: Difference, service: ComposeService, project: ComposeProject): boolean
}
