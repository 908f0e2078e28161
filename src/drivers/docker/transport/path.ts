import { DockerError } from '../errors.ts'

/**
 * Builds a path of the Engine API. An empty or dot segment would reach a different call
 * (`/containers//json` lists containers), so it is rejected.
 */
export const apiPath = (...parts: string[]): string =>
  parts
    .map((part) => {
      if (part === '' || part === '.' || part === '..') {
        throw new DockerError(
          'bad-request',
          `call the Docker engine: ${JSON.stringify(part)} is not a valid name`,
        )
      }
      return `/${encodeURIComponent(part)}`
    })
    .join('')

/** Like `apiPath`, but an image name keeps its slashes. */
export const imagePath = (ref: string, ...rest: string[]): string =>
  `/images${apiPath(...ref.split('/'))}${rest.map((part) => `/${part}`).join('')}`

/** The engine's `filters` parameter; undefined if there is nothing to filter by. */
export const encodeFilters = (
  filters: Record<string, string[] | undefined>,
): string | undefined => {
  const active = Object.entries(filters).filter(([, values]) => values && values.length > 0)
  return active.length > 0 ? JSON.stringify(Object.fromEntries(active)) : undefined
}

/** The engine matches names by regular expression; this one matches only `name`. */
export const exactNamePattern = (name: string): string => `^/?${name.replace(/[^\w-]/g, '\\$&')}$`
