import { type NodeValues, settingList } from '../settings/settings.ts'
import {
  type FieldSpec,
  type FieldSpecs,
  fieldsSchema,
  readFields,
  type ValueParser,
} from '../yaml/value-parser.ts'

/** The `serfnode:` section. */
export const nodeSection = (): ValueParser<Partial<NodeValues>> => {
  const fields = nodeFields()
  return {
    expected: 'a map of settings',
    schema: { ...fieldsSchema(fields, true), type: ['object', 'null'] },
    read: (value) => readFields<NodeValues>(value, fields, { hints, extensions: true }),
  }
}

const nodeFields = (): FieldSpecs<NodeValues> => {
  const fields = settingList.flatMap(
    ({ name, key, parser, description }): [string, FieldSpec<unknown>][] =>
      key === false ? [] : [[name, { parser: key === true ? parser : key, description }]],
  )
  return Object.fromEntries(fields) as unknown as FieldSpecs<NodeValues>
}

const useVariableHint = (variable: string): string =>
  `it depends on where the node runs: set the variable ${variable}`

const SECRET_HINT =
  'this file is copied into the image, so anybody with the image would have the secret: set SERFNODE_TOKEN_FILE or SERFNODE_TOKEN on the node'

const hints: Readonly<Record<string, string>> = {
  token: SECRET_HINT,
  token_file: SECRET_HINT,
  secret: SECRET_HINT,
  host_prefix: useVariableHint('HOST_PREFIX'),
  docker_socket: useVariableHint('DOCKER_SOCKET'),
  ip: 'use "serf_ip"',
  children: 'it belongs at the top level, not under "serfnode": unindent it',
}
