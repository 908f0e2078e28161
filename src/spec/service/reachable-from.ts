// `x-serfnode.reachable_from`: who may call a service by its name in the zone `serf`.
import * as v from 'valibot'
import { readonlyArray } from '../../lib/json-schemas.ts'

/** A project's name, which may end in `*`, or `nodes`. */
export const CALLER_PATTERN = /^(?:[a-z0-9][a-z0-9_-]*\*?|\*)$/

export const CallersSchema = readonlyArray(v.string())

/** Whether a service has a name of another in the zone `serf` in its settings. */
export const mentions = (
  {
    container,
    files,
    templates = [],
  }: {
    container: unknown
    files: readonly { content: string }[]
    templates?: readonly unknown[] | undefined
  },
  project: string,
  names: readonly string[],
): boolean => {
  const contents = files.map(({ content }) => Buffer.from(content, 'base64').toString())
  const words = JSON.stringify([container, templates, contents])
    .toLowerCase()
    .split(/\\[nrt]|[^\w.-]+/)
  const wanted = names.map((name) => `${name}.${project}`.toLowerCase())
  return words.some((word) => wanted.includes(word.replace(/\.serf\.?$/, '')))
}
