// When a child waits for the roles and services in its `needs` and `wants`.
import type { ChildSettings } from '../../spec/types.ts'

type Dependent = Pick<ChildSettings, 'name' | 'needs' | 'wants'>

/** Describes a dependency that is not available, such as `role db`. Undefined if it is. */
export type MissingLookup = (name: string) => string | undefined

export const listDependencies = (children: readonly Dependent[]): string[] => [
  ...new Set(children.flatMap(({ needs, wants }) => [...needs, ...wants.map(({ name }) => name)])),
]

/** What a child waits for, `elapsedMs` after its node has started. */
export const listAwaited = (
  { needs, wants }: Dependent,
  findMissing: MissingLookup,
  elapsedMs: number,
): string[] => {
  const awaited = wants.filter(({ wait }) => elapsedMs < wait).map(({ name }) => name)
  return [...needs, ...awaited].flatMap((name) => findMissing(name) ?? [])
}

/** When the next wait for a soft dependency ends, in milliseconds since the node has started. */
export const nextWaitEnd = (children: readonly Dependent[], elapsedMs: number): number =>
  Math.min(
    ...children.flatMap(({ wants }) => wants.flatMap(({ wait }) => (wait > elapsedMs ? wait : []))),
  )

/** For `status`. Undefined if nothing that a child wants is missing. */
export const describeMissingWants = (
  children: readonly Dependent[],
  findMissing: MissingLookup,
): string | undefined => {
  const lines = children.flatMap(({ name, wants }) =>
    wants
      .flatMap((want) => findMissing(want.name) ?? [])
      .map((missing) => `child ${name} wants ${missing}, which is missing`),
  )
  return lines.join('; ') || undefined
}
