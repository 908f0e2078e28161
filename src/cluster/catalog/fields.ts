import { isReservedName } from '../../lib/host-name.ts'
import { isNodeAddress } from './address.ts'
import { decodeMorePorts } from './more-ports.ts'
import { decodePorts, isPort } from './ports.ts'

/** 2100-01-01 in unix seconds. A fixed bound keeps validation independent of the clock. */
const MAX_TIMESTAMP = 4_102_444_800

/** A node name has the characters of a host name plus `_`, with dots between its labels. */
export const isValidNodeName = (text: string): boolean =>
  text.length <= 63 && hasNameSyntax(text) && !isReservedName(text)

/** Like a node name, but longer. Serf itself does not validate member names. */
export const isMemberName = (text: string): boolean => text.length <= 128 && hasNameSyntax(text)

const hasNameSyntax = (text: string): boolean =>
  /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/i.test(text) && !text.includes('..')

/**
 * A role is printable ASCII and may contain spaces. That excludes look-alike letters of other
 * scripts. Paths, names of the local machine and `__proto__` are rejected too.
 */
export const isValidRole = (text: string): boolean =>
  /^[!-~](?:[ -~]{0,126}[!-~])?$/.test(text) &&
  !/[/\\]|^\.{1,2}$/.test(text) &&
  text !== '__proto__' &&
  !isReservedName(text)

const isTimestamp = (text: string): boolean =>
  /^\d{1,12}(?:\.\d{1,9})?$/.test(text) && Number(text) > 0 && Number(text) < MAX_TIMESTAMP

/**
 * A validator for each field that another member sends, named as in NodeInfo and Serf. The name of
 * an invalid field is reported as the reason why the member is refused.
 */
export const FIELD_VALIDATORS = {
  id: isMemberName,
  name: isValidNodeName,
  role: isValidRole,
  addr: isNodeAddress,
  port: isPort,
  serf_ip: isNodeAddress,
  serf_port: isPort,
  service_ip: isNodeAddress,
  // 0, the default of the 2015 version, means that the service has no main port.
  service_port: (text: string) => text === '0' || isPort(text),
  ports: (text: string) => text.length <= 512 && decodePorts(text) !== undefined,
  more_ports: (text: string) => decodeMorePorts(text) !== undefined,
  timestamp: isTimestamp,
  peer_port: isPort,
}

export type MemberField = keyof typeof FIELD_VALIDATORS

/** Returns the first invalid field, if any. Absent fields are valid. */
export const findInvalidField = (
  fields: { [F in MemberField]?: unknown },
): MemberField | undefined => {
  for (const field of Object.keys(FIELD_VALIDATORS) as MemberField[]) {
    const value = fields[field]
    if (value === undefined) continue
    if (typeof value !== 'string' || !FIELD_VALIDATORS[field](value)) return field
  }
  return undefined
}
