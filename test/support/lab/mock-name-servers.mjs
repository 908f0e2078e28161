// Name servers at the addresses in its arguments, over UDP and TCP. Each answers with 192.0.2.N, where
// N ends its own address. The first label of a name can ask for other behaviour: `silent` from all
// servers, or `silent-1` from those whose address ends in 1.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import packet from 'dns-packet'

const [SERVFAIL, NXDOMAIN, REFUSED] = [2, 3, 5]
const seen = new Set()

const a = (name, data) => ({ type: 'A', name, data })
const cname = (name, data) => ({ type: 'CNAME', name, data })
const many = (name) => Array.from({ length: 200 }, (_, index) => a(name, `10.9.0.${index}`))

/** A behaviour returns records, a response code, or nothing for silence. */
const BEHAVIOURS = {
  silent: () => undefined,
  refused: () => REFUSED,
  servfail: () => SERVFAIL,
  blocked: () => NXDOMAIN,
  zero: (name) => [a(name, '0.0.0.0')],
  private: (name) => [a(name, '192.168.1.5')],
  large: many,
  slow: (name, own) => setTimeout(2_300, [a(name, own)]),
  lossy: (name, own, key) => (seen.has(key) ? [a(name, own)] : void seen.add(key)),
  alias: (name, own) => [
    cname(name, `refused.${name}`),
    cname(`refused.${name}`, `blocked.${name}`),
    a(`blocked.${name}`, own),
  ],
  zeroalias: (name, own) => [cname(name, `zero.${name}`), a(`zero.${name}`, own)],
  largealias: (name) => [cname(name, `blocked.${name}`), ...many(`blocked.${name}`)],
  // It exists only with the search domain.
  printer: (name, own) => (name === 'printer.lan.example' ? [a(name, own)] : NXDOMAIN),
}

const answer = async (query, number) => {
  const [{ name, type }] = query.questions
  const [word, only = number] = name.split('.')[0].split('-')
  const own = `192.0.2.${number}`
  const plain = () => [a(name, own), { type: 'PTR', name, data: 'nas.lan.example' }]
  const behave = (only === number && BEHAVIOURS[word]) || plain
  const result = await behave(name, own, `${name} ${type}`)
  if (result === undefined) return undefined
  const [rcode, records] = Array.isArray(result) ? [0, result] : [result, []]
  return {
    type: 'response',
    id: query.id,
    flags: packet.RECURSION_DESIRED | packet.RECURSION_AVAILABLE | rcode,
    questions: query.questions,
    answers: records.filter((record) => record.type === type || record.type === 'CNAME'),
  }
}

for (const address of process.argv.slice(2)) {
  const number = address.split('.')[3]
  const udp = createSocket('udp4', async (message, from) => {
    const response = await answer(packet.decode(message), number)
    if (!response) return
    const cut = { ...response, flags: response.flags | packet.TRUNCATED_RESPONSE, answers: [] }
    const fitting = packet.encodingLength(response) > 512 ? cut : response
    udp.send(packet.encode(fitting), from.port, from.address)
  })
  const tcp = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', async (message) => {
      const response = await answer(packet.streamDecode(message), number)
      if (response) socket.write(packet.streamEncode(response))
    })
  })
  await Promise.all([
    once(udp.bind(53, address), 'listening'),
    once(tcp.listen(53, address), 'listening'),
  ])
}
console.log('listening')
