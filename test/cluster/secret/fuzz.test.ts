import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decodeToken, encodeToken } from '../../../src/cluster/secret/token.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { attempt, fuzz, PARSED_OR_REFUSED, type Random } from '../../support/fuzz.ts'
import { mutateText } from '../../support/mutate.ts'

const randomToken = ({ below, pick, times }: Random) => ({
  secret: Buffer.from(Array.from({ length: 32 }, () => below(256))),
  epoch: pick([0, 1, below(1_000_000)]),
  seeds: times(3, () => ({
    address: `${pick([`10.0.${below(256)}.1`, '[fd00::1]', 'my-host.example'])}:${1 + below(65_535)}`,
    ...(below(2) === 0 && { peer_port: 1 + below(65_535) }),
  })),
})

describe('a token', () => {
  test('decodes to what was encoded', () =>
    fuzz({ runs: 500, outcomes: ['accepted'] }, (random) => {
      const token = randomToken(random)
      return attempt(() => assert.deepEqual(decodeToken(encodeToken(token)), token))
    }))

  test('that was changed means the same or is refused, without its secret in the message', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const token = randomToken(random)
      const text = mutateText(encodeToken(token), random, { most: 2 })
      const decode = () => {
        try {
          assert.deepEqual(decodeToken(text), token)
        } catch (error) {
          const parts = token.secret.toString('base64url').match(/.{8}/g) ?? []
          assert.ok(!parts.some((part) => describeError(error).includes(part)))
          throw error
        }
      }
      return attempt(decode, 'token')
    }))
})
