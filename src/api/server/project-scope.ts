// A replica's token is for its project. It sees the API as if the cluster had no other.
import { isInProject } from '../../lib/replica-key.ts'
import { HttpError } from './http-error.ts'
import type { NodeApi } from './node-api.ts'

/** Each has nothing of any project, or reads only what `scopeApi` filters. A new route is closed. */
const OPEN_PATHS =
  /^\/(healthz|readyz|v1\/(openapi\.json|members|services|leaders|names|kv|events|queries|stream|bodies\/.*|node|nodes\/.*|children.*|replicas|projects|releases|jobs))$/

/** `path` is that of a route. Throws HttpError. */
export const assertOpenToProjects = (path: string): void => {
  if (OPEN_PATHS.test(path)) return
  const message = `${path} covers all projects, and a replica's token is for its own; use the published API, see docs/reference/http-api.md`
  throw new HttpError('forbidden', message)
}

/** What the route at `path` may see. Throws HttpError. */
export const scopeApi = (api: NodeApi, project: string, path: string): NodeApi => {
  assertOpenToProjects(path)
  const own = <Item extends { project: string }>(items: readonly Item[]): Item[] =>
    items.filter((item) => item.project === project)
  const { projects } = api
  const isOwnChild = ({ container }: { container: string }): boolean =>
    own(projects?.list() ?? []).some(({ replicas }) =>
      replicas.some((each) => each.container === container),
    )
  return {
    ...api,
    node: {
      ...api.node,
      status: () => {
        const status = api.node.status()
        return { ...status, warnings: [], children: status.children.filter(isOwnChild) }
      },
    },
    replicas: {
      ...api.replicas,
      snapshot: () => {
        const snapshot = api.replicas.snapshot()
        const replicas = snapshot.replicas.filter(({ id }) => isInProject(id, project))
        return { ...snapshot, services: own(snapshot.services), replicas }
      },
    },
    projects: projects && {
      ...projects,
      list: () => own(projects.list()),
      releases: async (filter) => own(await projects.releases(filter)),
      deploys: async (name) => own(await projects.deploys(name)),
      jobs: async () => own(await projects.jobs()),
    },
  }
}
