// The first `up` closes a service that 1.18.0 has left open to all. It must not cut off a caller by surprise.

import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { refuseFindings, type UpVerdict } from '../plan/verdict.ts'

/** By service: the projects, and `nodes`, that call it although its file does not say so. */
export type CutCallers = ReadonlyMap<string, readonly string[]>

/** Undefined if the file does not say. */
export const findCallers = (project: ComposeProject, name: string): string[] | undefined =>
  project.services[name]?.['x-serfnode']?.reachable_from ?? project['x-serfnode']?.reachable_from

export const refuseCutCallers = (up: {
  project: Pick<LoadedProject, 'source'>
  cutCallers: CutCallers
}): UpVerdict[] =>
  refuseFindings(
    up.project,
    [...up.cutCallers].map(([name, callers]) => ({
      path: ['services', name],
      message: [
        `this up would cut ${callers.join(' and ')} off from ${name}, because a service now has to name who may call it from outside its networks`,
        `to keep that, give ${name}: x-serfnode: { reachable_from: [${callers.join(', ')}] }`,
        'to close it, write reachable_from: []',
        'at the top level of the file, the key holds for all services',
      ].join('\n'),
    })),
  )
