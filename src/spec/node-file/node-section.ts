import { type NodeValues, settingList } from '../settings/settings.ts'
import {
  type FieldSpec,
  type FieldSpecs,
  fieldsSchema,
  readFields,
  type ValueParser,
} from '../yaml/value-parser.ts'

/** What stands under `serfnode:`. */
export const nodeSection = (): ValueParser<Partial<NodeValues>> => {
  const fields = nodeFields()
  return {
    expected: 'a map of settings',
    schema: { ...fieldsSchema(fields, true), type: ['object', 'null'] },
    read: (value) => readFields<NodeValues>(value, fields, { advice, extensions: true }),
  }
}

const nodeFields = (): FieldSpecs<NodeValues> => {
  const fields = settingList.flatMap(
    ({ name, key, shape, meaning }): [string, FieldSpec<unknown>][] =>
      key === false ? [] : [[name, { shape: key === true ? shape : key, meaning }]],
  )
  return Object.fromEntries(fields) as unknown as FieldSpecs<NodeValues>
}

const byVariable = (variable: string): string =>
  `it depends on where the node runs: give the variable ${variable}`

const secret =
  'this file is copied into the image, so anybody with the image would have the secret: give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN to the node'

const advice: Readonly<Record<string, string>> = {
  token: secret,
  token_file: secret,
  secret,
  host_prefix: byVariable('HOST_PREFIX'),
  docker_socket: byVariable('DOCKER_SOCKET'),
  ip: 'use "serf_ip"',
  children: 'it belongs at the top level, not under "serfnode": unindent it',
}
