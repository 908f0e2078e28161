// Makes errors and reasons readable. They reach the dashboard as text, from engines and from nodes
// of any version. The commands print them in full.

import { describeError } from '../lib/errors.ts'

const SYSTEM_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: 'the connection was closed',
  EPIPE: 'the connection was closed',
  EHOSTUNREACH: 'the host is unreachable',
  ENETUNREACH: 'the network is unreachable',
  ETIMEDOUT: 'there was no answer in time',
}

/** The parts of an error chain that only say which layer passed it on. */
const LAYER =
  /^(?:(?:GET|POST|PUT|DELETE) \/|Error response from daemon$|(?:OCI runtime|runc) \w+ failed$|failed to create (?:shim|task)|rpc error$|unknown$|exec$|\w*Error$)/

/** As Docker abbreviates them. The commands for volumes take this form too. */
export const shortenIds = (text: string): string =>
  text.replace(/(?<![0-9a-f])([0-9a-f]{12})[0-9a-f]{52}(?![0-9a-f])/g, '$1')

/** Keeps a quoted line of a log as it is, apart from ids. */
export const toPlainText = (text: string): string =>
  shortenIds(text).replace(/^[^“]+/, (own) => own.split('; ').map(shortenChain).join('; '))

export const explainError = (error: unknown, prefix?: string): string =>
  toPlainText(describeError(error, prefix))

/** For a request of the dashboard itself, where it does not matter which one has failed. */
export const toRootCause = (text: string): string =>
  shortenIds(text)
    .split('; ')
    .map((clause) => (endsInCommand(clause) ? clause : listCauses(clause).at(-1)))
    .join('; ')

const endsInCommand = (clause: string): boolean => /: (?:serfnode|serf|docker) [^:]*$/.test(clause)

const listCauses = (clause: string): string[] => {
  const parts = clause.split(': ')
  const telling = parts.filter((part) => !LAYER.test(part))
  return (telling.length > 0 ? telling : parts).map((part) =>
    part.replace(
      /^(?:connect|read|write) (E[A-Z]+)(?: (\S+))?$/,
      (all, code: string, address?: string) =>
        SYSTEM_ERRORS[code] ? `${SYSTEM_ERRORS[code]}${address ? ` (${address})` : ''}` : all,
    ),
  )
}

/** What failed and why. A path or a quoted name before the cause is its subject, and stays. */
const shortenChain = (clause: string): string =>
  endsInCommand(clause)
    ? clause
    : listCauses(clause)
        .filter(
          (part, index, { length }) =>
            index === 0 ||
            index === length - 1 ||
            (index === length - 2 && (length === 3 || /["/]/.test(part))),
        )
        .join(': ')
