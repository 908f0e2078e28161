// A child's `dns` and `extra_hosts`. The node applies them, not the engine.

import { isIP } from 'node:net'
import { isMap } from 'yaml'
import type { ExtraHost } from '../types.ts'
import { string } from '../yaml/scalars.ts'
import { Hint, listOf, scalar, type ValueParser } from '../yaml/value-parser.ts'
import { mapEntries, reportInvalid, scalarText, type YamlValue } from '../yaml/yaml-value.ts'

export const dnsServer = scalar({
  expected: 'the address of a DNS server',
  parse: (text) => (isIP(text) > 0 ? text : undefined),
})

const HOST = /^(?!\d+$)[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/i
const EXTRA_HOST = 'a name with its address, such as "printer=10.0.0.9"'

const parseExtraHost = (name: string, text: string): ExtraHost | Hint => {
  const ip = text.trim().replace(/^\[(.*)\]$/, '$1')
  if (!HOST.test(name)) return new Hint(`"${name}" is not a valid host name`)
  return isIP(ip) > 0 || ip === 'host-gateway'
    ? { name, ip }
    : new Hint(`"${ip}" is not an IP address`)
}

const shortHost = scalar<ExtraHost>({
  expected: EXTRA_HOST,
  parse: (text) => {
    const [, name, ip] = /^([^=:]+)[=:](.+)$/.exec(text) ?? []
    return name === undefined || ip === undefined ? undefined : parseExtraHost(name, ip)
  },
})

const hostList = listOf(shortHost, { allowSingle: true })

/** A list of `name=address`, or a map; an address may be in brackets. */
export const extraHosts: ValueParser<ExtraHost[]> = {
  expected: EXTRA_HOST,
  schema: { anyOf: [hostList.schema, { type: 'object', additionalProperties: string('').schema }] },
  read: (value) => {
    if (!isMap(value.node)) return hostList.read(value)
    return mapEntries(value)?.flatMap(({ key, value: entryValue }) => {
      const ip = scalarText(entryValue)
      if (ip === undefined) return reportInvalid(entryValue, 'an address') ?? []
      return readExtraHost(entryValue, key, ip)
    })
  },
}

const readExtraHost = (value: YamlValue, name: string, ip: string): ExtraHost[] => {
  const result = parseExtraHost(name, ip)
  if (!(result instanceof Hint)) return [result]
  return reportInvalid(value, 'an address', { hint: result.text }) ?? []
}
