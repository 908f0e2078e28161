// Builds the OpenAPI 3.1 document from the route table and the valibot schemas.
// Import this module dynamically: it pulls in every response schema and the JSON Schema converter.
import { type OverrideSchemaContext, toJsonSchemaDefs } from '@valibot/to-json-schema'
import type { GenericSchema } from 'valibot'
import { components } from '../schema/components.ts'
import { type ApiRoute, JSON_TYPE, PROBLEM_TYPE } from './route.ts'

export const buildOpenApiDocument = (routes: readonly ApiRoute[], version: string): object => {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: toOperation(route) }
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Serfnode',
      version,
      description:
        'The API of one node. It shows the members of the cluster, their services, events, and the children of the node. `x-right` gives the right that an operation needs: `read`, `events` or `control`; only the control socket has `run`.',
    },
    servers: [{ url: '/' }],
    paths,
    components: {
      schemas: toJsonSchemaDefs(components, {
        target: 'draft-2020-12',
        ignoreActions: ['check'],
        overrideRef: ({ referenceId }) => toReference(referenceId).$ref,
        overrideSchema: simplifySchema,
      }),
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'Only needed at a published port.' },
      },
    },
    security: [{}, { token: [] }],
  }
}

/** Replaces the converter's output with equivalent forms that client generators handle better. */
const simplifySchema = ({ valibotSchema, jsonSchema }: OverrideSchemaContext) => {
  const { propertyNames: _, anyOf, ...rest } = jsonSchema
  // The keys of a JSON object are always strings.
  if (valibotSchema.type === 'record') return rest
  // The options of our unions are mutually exclusive.
  if (valibotSchema.type === 'union') return { ...rest, oneOf: anyOf }
  return undefined
}

const toReference = (component: string) => ({ $ref: `#/components/schemas/${component}` })

const findComponentName = (schema: GenericSchema): string => {
  const name = Object.entries(components).find(([, component]) => component === schema)?.[0]
  if (name === undefined) throw new Error('a request schema is missing from schema/components.ts')
  return name
}

const toOperation = (route: ApiRoute): object => ({
  operationId: operationId(route),
  summary: route.summary,
  'x-right': route.right,
  parameters: [
    ...[...route.path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
      name,
      in: 'path',
      required: true,
      schema: { type: 'string' },
    })),
    ...Object.entries(route.query ?? {}).map(([name, { pattern, description }]) => ({
      name,
      in: 'query',
      description,
      schema: { type: 'string', pattern: pattern.source },
    })),
  ],
  ...(route.body && {
    requestBody: {
      required: true,
      content: { [JSON_TYPE]: { schema: toReference(findComponentName(route.body.schema)) } },
    },
  }),
  responses: toResponses(route),
})

const toResponses = ({ query, produces = {}, statuses = {} }: ApiRoute): object => {
  const content = Object.entries(produces).map(([mediaType, schema]) => [
    mediaType,
    { schema: typeof schema === 'string' ? toReference(schema) : schema },
  ])
  const problem = { [PROBLEM_TYPE]: { schema: toReference('Problem') } }
  const otherResponses = Object.entries(statuses).map(([status, description]) => [
    status,
    { description, ...(Number(status) >= 400 && { content: problem }) },
  ])
  return {
    ...(content.length > 0 && {
      200: { description: 'The request succeeded.', content: Object.fromEntries(content) },
    }),
    // Every watchable resource has an ETag.
    ...(query?.['watch'] && {
      304: { description: 'Nothing has changed since the version in `If-None-Match`.' },
    }),
    ...Object.fromEntries(otherResponses),
    default: { description: 'A description of the problem.', content: problem },
  }
}

/** `GET /v1/children/{child}/logs` becomes `get_children_child_logs`. */
const operationId = ({ method, path }: ApiRoute): string =>
  [method.toLowerCase(), ...path.split(/\W+/).filter((part) => part && part !== 'v1')].join('_')
