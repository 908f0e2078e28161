import { callSchemas } from './events.ts'
import { nodeSchemas } from './node.ts'
import { projectSchemas } from './projects.ts'

export type JsonSchema = Readonly<Record<string, unknown>>

/** All that the API gives and takes, by name. */
export const schemas = { ...nodeSchemas, ...callSchemas, ...projectSchemas }

export const ref = (name: keyof typeof schemas): JsonSchema => ({
  $ref: `#/components/schemas/${name}`,
})
