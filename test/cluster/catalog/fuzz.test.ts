import assert from 'node:assert/strict'
import { isIP } from 'node:net'
import { describe, test } from 'node:test'
import { parseMember } from '../../../src/cluster/catalog/member.ts'
import { parsePortChunk } from '../../../src/cluster/catalog/port-chunks.ts'
import { decodeRanges, encodeRanges } from '../../../src/cluster/catalog/port-ranges.ts'
import { decodePorts, encodePorts } from '../../../src/cluster/catalog/ports.ts'
import { fuzz, PARSED_OR_REFUSED } from '../../support/fuzz.ts'
import { mutateBytes, mutateText } from '../../support/mutate.ts'
import { HOSTILE, listedMember, randomPorts } from './random.ts'

const OPTIONAL_TAGS = {
  more_ports: '3:AAAAAAAA',
  peer_port: '7950',
  fwd: '7840',
  out: '80|443',
  lead: '2',
}
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u2028\u202e]/u

describe('what a member advertises', () => {
  test('is printable whatever its tags, and a service has only valid fields', () =>
    fuzz({ runs: 2_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const { pick, below } = random
      const honest = listedMember(1 + below(500))
      const [name, value] = pick(Object.entries({ ...honest.tags, ...OPTIONAL_TAGS }))
      const tag = pick([name, name, name, pick(HOSTILE)])
      const tags = { ...honest.tags, [tag]: pick([mutateText(value, random), pick(HOSTILE)]) }
      const { member, service } = parseMember({ ...honest, tags })
      const texts = [member.name, member.role, ...Object.entries(member.tags).flat()]
      assert.doesNotMatch(texts.join(' '), UNPRINTABLE)
      if (!service) return 'refused'
      const { ports, ...fields } = service
      assert.doesNotMatch(Object.values(fields).join(), UNPRINTABLE)
      assert.ok(isIP(fields.service_ip) && isIP(fields.serf_ip))
      assert.deepEqual(decodePorts(encodePorts(ports)), ports)
      return 'accepted'
    }))

  test('as ranges of ports is refused, or encodes back to the same ports', () =>
    fuzz({ runs: 500, outcomes: PARSED_OR_REFUSED }, (random) => {
      const original = `${encodeRanges(randomPorts(random, 3))}|100-120u`
      const ports = decodeRanges(mutateText(original, random, { most: 2, pieces: ['|', 't', '9'] }))
      if (ports === undefined) return 'refused'
      assert.deepEqual(decodeRanges(encodeRanges(ports)), ports)
      return 'accepted'
    }))

  test('as a chunk of ports is refused, or makes progress', () =>
    fuzz({ runs: 500, outcomes: PARSED_OR_REFUSED }, (random) => {
      const answer = Buffer.from(JSON.stringify({ next: 1_420, code: '1t'.repeat(300) }))
      const chunk = parsePortChunk(mutateBytes(answer, random), 820)
      if (chunk?.next !== undefined) assert.equal(chunk.next, 820 + chunk.code.length)
      return chunk ? 'accepted' : 'refused'
    }))
})
