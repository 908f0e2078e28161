import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4 } from 'node:net'
import { decode, encode, type Question, RECURSION_DESIRED } from 'dns-packet'

export type DnsServer = { host: string; port: number; timeoutMs: number }

export type AddressQuery = DnsServer & { name: string; type: 'A' | 'AAAA' }

/**
 * The addresses that a server tells for a name. Throws when it tells an error, says nothing in
 * time, or is not there.
 */
export const queryAddresses = async (wanted: AddressQuery): Promise<string[]> => {
  const { name, type } = wanted
  const message = await exchange(wanted, { name, type })
  const { answers = [], rcode } = decode(message) as ReturnType<typeof decode> & { rcode: string }
  if (rcode !== 'NOERROR') throw new Error(`${name}: ${rcode}`)
  return answers.flatMap((each) => (each.type === type ? each.data : []))
}

/** Whether a server answers, be it with an error. It is asked for what every resolver knows. */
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
    const signal = AbortSignal.timeout(timeoutMs)
    // Connected, so that nobody there is known at once, and nobody else can answer.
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
