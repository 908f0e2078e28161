import { HttpError } from './http-error.ts'
import type { QueryParam } from './route.ts'

/** Accepts only known parameters that occur once and match their pattern. Throws HttpError `query`. */
export const parseQuery = (
  search: string,
  known: Readonly<Record<string, QueryParam>>,
): Record<string, string> => {
  const query: Record<string, string> = {}
  for (const [name, value] of new URLSearchParams(search)) {
    const param = Object.hasOwn(known, name) ? known[name] : undefined
    const shortName = name.slice(0, 40)
    if (!param) {
      const names = Object.keys(known).join(', ') || 'none'
      throw new HttpError(
        'query',
        `unknown parameter ${JSON.stringify(shortName)}; known parameters: ${names}`,
      )
    }
    if (Object.hasOwn(query, name)) throw new HttpError('query', `${shortName} is given twice`)
    if (!param.pattern.test(value)) {
      const quotedValue = JSON.stringify(value.slice(0, 60))
      throw new HttpError('query', `${shortName}=${quotedValue}: ${param.description}`)
    }
    query[name] = value
  }
  return query
}
