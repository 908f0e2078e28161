import { type JsonSchema, ref, schemas } from '../schema/components.ts'
import type { NodeApi } from './node-api.ts'
import { JSON_TYPE, PROBLEM_TYPE, type Route } from './route.ts'

/** The description of all routes, OpenAPI 3.1, made of their table. */
export const buildOpenApiDocument = (routes: readonly Route[], api: NodeApi): JsonSchema => {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operation(route) }
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Serfnode',
      version: api.node.status().version,
      description:
        'The API of one node. It shows the members of the cluster, their services, events, and the children of the node. `x-right` gives the right that an operation needs: `read`, `events` or `control`; only the control socket has `run`.',
    },
    servers: [{ url: '/' }],
    paths,
    components: {
      schemas,
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'Only needed at a published port.' },
      },
    },
    security: [{}, { token: [] }],
  }
}

const operation = (route: Route): object => ({
  operationId: nameOf(route),
  summary: route.summary,
  'x-right': route.right,
  parameters: [
    ...[...route.path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
      name,
      in: 'path',
      required: true,
      schema: { type: 'string' },
    })),
    ...Object.entries(route.query ?? {}).map(([name, { pattern, meaning }]) => ({
      name,
      in: 'query',
      description: meaning,
      schema: { type: 'string', pattern: pattern.source },
    })),
  ],
  ...(route.takes && {
    requestBody: { required: true, content: { [JSON_TYPE]: { schema: route.takes } } },
  }),
  responses: responses(route),
})

const responses = ({ query, gives, also = {} }: Route): object => {
  const kinds = Object.entries(gives).map(([type, schema]) => [type, { schema }] as const)
  const problem = { [PROBLEM_TYPE]: { schema: ref('Problem') } }
  const others = Object.entries(also).map(([status, description]) => [
    status,
    { description, ...(Number(status) >= 400 && { content: problem }) },
  ])
  return {
    ...(kinds.length > 0 && {
      200: { description: 'The request succeeded.', content: Object.fromEntries(kinds) },
    }),
    // What can be watched has an ETag.
    ...(query?.['watch'] && {
      304: { description: 'Nothing has changed since the version in `If-None-Match`.' },
    }),
    ...Object.fromEntries(others),
    default: { description: 'A description of the problem.', content: problem },
  }
}

/** `GET /v1/children/{child}/logs` is `get_children_child_logs`. */
const nameOf = ({ method, path }: Route): string =>
  [method.toLowerCase(), ...path.split(/\W+/).filter((part) => part && part !== 'v1')].join('_')
