import { HttpError } from './http-error.ts'
import type { ApiRoute } from './route.ts'

type RouteMatch = { route: ApiRoute; params: Record<string, string> }

/** Finds the route for a request. Throws HttpError `no-route` or `method`. */
export type Router = (method: string, path: string) => RouteMatch

export const createRouter = (routes: readonly ApiRoute[]): Router => {
  const compiled = routes.map((route) => {
    const parts = route.path.split('/')
    return { route, parts, wildcardAt: route.hasWildcard ? parts.length - 1 : undefined }
  })
  return (method, path) => {
    const parts = path.split('/')
    const candidates = compiled.flatMap(({ route, parts: pattern, wildcardAt }) => {
      const params = matchPath(pattern, parts, wildcardAt)
      return params ? [{ route, params }] : []
    })
    if (candidates.length === 0) {
      throw new HttpError('no-route', `no such path: ${path.slice(0, 100)}; see /v1/openapi.json`)
    }
    const routeMethod = method === 'HEAD' ? 'GET' : method
    const matched = candidates.find(({ route }) => route.method === routeMethod)
    if (matched) return matched
    const allow = candidates.map(({ route }) => route.method).join(', ')
    throw new HttpError('method', `${method} is not allowed for this path; use ${allow}`, {
      facts: { headers: { allow } },
    })
  }
}

const matchPath = (
  pattern: readonly string[],
  parts: readonly string[],
  wildcardAt: number | undefined,
): Record<string, string> | undefined => {
  if (wildcardAt === undefined && pattern.length !== parts.length) return undefined
  const params: Record<string, string> = {}
  for (const [position, part] of pattern.entries()) {
    const segment = parts[position] ?? ''
    const name = part.startsWith('{') ? part.slice(1, -1) : undefined
    if (name === undefined) {
      if (part !== segment) return undefined
      continue
    }
    const value = position === wildcardAt ? parts.slice(position).join('/') : decodeSegment(segment)
    if (value === undefined || value === '') return undefined
    params[name] = value
  }
  return params
}

const decodeSegment = (text: string): string | undefined => {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}
