import { decode, encode, type Packet, type RecordType } from 'dns-packet'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import { answerPacket, type DnsRequestContext } from '../../../src/network/dns/answer-packet.ts'
import { nameServices } from '../../../src/network/dns/names.ts'
import { buildZone, type Zone } from '../../../src/network/dns/zone.ts'

export const testZone = (
  services: readonly NodeInfo[],
  tags: Record<string, Record<string, string>> = {},
): Zone =>
  buildZone(
    nameServices(services),
    Object.entries(tags).map(([id, memberTags]) => ({ id, tags: memberTags })),
  )

/** The library's types lack ANY. */
type AnyType = RecordType | 'ANY'

export const question = (name: string, type: AnyType, packet: Packet = {}): Buffer =>
  encode({
    type: 'query',
    id: 7,
    questions: [{ name, type: type as RecordType, class: 'IN' }],
    ...packet,
  })

export const requestContext = (
  zone: Zone,
  changes: Partial<DnsRequestContext> = {},
): DnsRequestContext => ({
  zone,
  serial: 5,
  transport: 'udp',
  random: () => 0,
  ...changes,
})

export type Reply = ReturnType<typeof decode> & { rcode: string; bytes: number }

export const reply = (packet: Buffer, context: DnsRequestContext): Reply | undefined => {
  const answer = answerPacket(packet, context)
  return answer && { ...(decode(answer) as Reply), bytes: answer.length }
}

/** The rcode, then the sorted records as `dig +short` prints them. */
export const resolveRecords = (zone: Zone, name: string, type: RecordType): string[] => {
  const { rcode, answers = [] } = reply(question(name, type), requestContext(zone)) as Reply
  const texts = answers.map((record) => {
    if (record.type === 'SRV') return `${record.data.port} ${record.data.target}`
    if (record.type === 'TXT') return String(record.data)
    return 'data' in record && typeof record.data === 'string' ? record.data : record.type
  })
  return [rcode, ...texts.sort()]
}
