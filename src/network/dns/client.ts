import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4 } from 'node:net'
import { decode, encode, type Question, RECURSION_DESIRED } from 'dns-packet'
import { deadlineSignal } from '../../lib/time.ts'

type DnsServer = { host: string; port: number; timeoutMs: number }

type AddressQuery = DnsServer & { name: string; type: 'A' | 'AAAA' }

/** Resolves a name at one server. Throws on an error response, a timeout or a closed port. */
export const queryAddresses = async (query: AddressQuery): Promise<string[]> => {
  const { name, type } = query
  const message = await exchange(query, { name, type })
  const { answers = [], rcode } = decode(message) as ReturnType<typeof decode> & { rcode: string }
  if (rcode !== 'NOERROR') throw new Error(`${name}: ${rcode}`)
  return answers.flatMap((answer) => (answer.type === type ? answer.data : []))
}

/** Whether a server responds at all, even with an error. Every resolver knows the root's NS. */
export const isResponsive = (server: DnsServer): Promise<boolean> =>
  exchange(server, { name: '.', type: 'NS' }).then(
    () => true,
    () => false,
  )

const exchange = async (
  { host, port, timeoutMs }: DnsServer,
  question: Pick<Question, 'name' | 'type'>,
): Promise<Buffer> => {
  const socket = createSocket(isIPv4(host) ? 'udp4' : 'udp6')
  try {
    const signal = deadlineSignal(timeoutMs)
    // A connected socket reports a closed port at once, and ignores packets from other senders.
    socket.connect(port, host)
    await once(socket, 'connect', { signal })
    const id = Math.floor(Math.random() * 0x10000)
    const questions = [{ ...question, class: 'IN' as const }]
    socket.send(encode({ type: 'query', id, flags: RECURSION_DESIRED, questions }))
    const [message] = (await once(socket, 'message', { signal })) as [Buffer]
    return message
  } finally {
    socket.close()
  }
}
