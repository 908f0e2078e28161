import { isIP } from 'node:net'
import { isMap, isSeq } from 'yaml'
import type { PeerSetting } from '../types.ts'
import { parsePort } from '../yaml/scalars.ts'
import { Hint, listOf, scalar, type ValueParser } from '../yaml/value-parser.ts'

export const GOSSIP_PORT = 7946

/** The value of PEER. A malformed value that may be a damaged token is masked in messages. */
export const peers: ValueParser<PeerSetting[]> = peersParser(
  'host, host:port or a token SN1-..., several separated by commas or spaces',
  (word) => ({ type: 'token', token: word }),
)

/**
 * The `peer` key of serfnode.yml: a string or a list. Tokens are rejected, because the file ends up
 * in images.
 */
export const peersWithoutTokens: ValueParser<PeerSetting[]> = peersParser(
  'host or host:port, several separated by commas or spaces',
  () =>
    new Hint('this file is copied into the image: pass the token in SERFNODE_TOKEN_FILE or PEER'),
)

/** Whether `text` looks like a token. Its checksum is verified in src/cluster. */
export const isTokenLike = (text: string): boolean => /^SN1-[\x21-\x7e]{8,2048}$/.test(text)

function peersParser(
  expected: string,
  onToken: (token: string) => PeerSetting | Hint,
): ValueParser<PeerSetting[]> {
  const parse = (text: string): PeerSetting[] | Hint | undefined => {
    const results = text.split(/[\s,]+/).flatMap((word) => (word === '' ? [] : [parsePeer(word)]))
    const valid = results.filter(isPeer)
    if (valid.length < results.length) return results.find((peer) => peer instanceof Hint)
    return [...new Map(valid.map((peer) => [JSON.stringify(peer), peer])).values()]
  }
  const parsePeer = (word: string): PeerSetting | Hint | undefined => {
    if (/^SN1-/i.test(word)) return isTokenLike(word) ? onToken(word) : new Hint(BROKEN_TOKEN)
    if (/^[a-z]+:\/\//i.test(word)) return new Hint('leave out the "scheme://"')
    return parseAddress(word)
  }
  const unmasked = scalar({ expected, parse })
  const masked = scalar({ expected, parse, secret: true })
  const single: ValueParser<PeerSetting[]> = {
    ...unmasked,
    read: (value) => (maybeSecret(value.node) ? masked : unmasked).read(value),
  }
  const many = listOf(single)
  return {
    expected,
    schema: { anyOf: [single.schema, many.schema] },
    read: (value) => {
      const isCollection = isSeq(value.node) || isMap(value.node)
      return isCollection ? many.read(value)?.flat() : single.read(value)
    },
  }
}

const BROKEN_TOKEN = 'the token is malformed: copy the whole output of "serfnode token"'

const isPeer = (peer: PeerSetting | Hint | undefined): peer is PeerSetting =>
  peer !== undefined && !(peer instanceof Hint)

const maybeSecret = (node: unknown): boolean =>
  /SN1-|[\w+/=-]{32}/i.test(String((node as { value?: unknown } | null)?.value))

const parseAddress = (word: string): PeerSetting | undefined => {
  if (isIP(word) === 6) return { type: 'address', host: word, port: GOSSIP_PORT }
  const [, host, portText] = /^(\[[^\]]*\]|[^:]*)(?::(.*))?$/.exec(word) ?? []
  if (host === undefined) return undefined
  const port = portText === undefined ? GOSSIP_PORT : parsePort(portText)
  if (port === undefined) return undefined
  if (host.startsWith('[')) {
    const bare = host.slice(1, -1)
    return isIP(bare) === 6 ? { type: 'address', host: bare, port } : undefined
  }
  const isValid = /^[\d.]+$/.test(host) ? isIP(host) === 4 && host !== '0.0.0.0' : NAME.test(host)
  return isValid ? { type: 'address', host, port } : undefined
}

const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,252}$/
