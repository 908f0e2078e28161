// The servers and clients of the router's tests. It runs in containers, and prints JSON.
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, createServer, isIPv6 } from 'node:net'

const [command, ...args] = process.argv.slice(2)
const plain = (address) => address.replace('::ffff:', '')

/** Resolves with the open socket and the server's greeting, or with the error's code. */
const open = (host, port, timeoutMs = 20_000) =>
  new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: Number(timeoutMs) })
    socket.once('data', (data) => resolve({ socket, answer: String(data) }))
    socket.on('error', ({ code }) => resolve({ socket, answer: code }))
    socket.once('timeout', () => resolve({ socket, answer: 'silence' }))
  })

const echoes = (socket) =>
  new Promise((resolve) => {
    socket.once('data', () => resolve(true)).once('close', () => resolve(false))
    if (socket.destroyed) resolve(false)
    else socket.write('x')
  })

const commands = {
  /** Greets with its name and the client's address, on TCP and UDP. */
  serve: (name, ...addresses) => {
    createServer((socket) => {
      socket.on('error', () => {}).write(`${name} ${plain(socket.remoteAddress)}`)
      socket.pipe(socket)
    }).listen(80)
    for (const address of addresses) {
      const udp = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
      udp.on('message', (_, from) => udp.send(`${name} ${from.address}`, from.port, from.address))
      udp.bind(80, address)
    }
    return new Promise(() => {})
  },
  tcp: async (host, port, timeoutMs) => (await open(host, port, timeoutMs)).answer,
  /** The answers to `count` simultaneous connections. */
  burst: (host, count) =>
    Promise.all(Array.from({ length: Number(count) }, async () => (await open(host, 80)).answer)),
  /** Opens connections, and after a line on stdin counts those that still work. */
  hold: async (host, count) => {
    const opened = await Promise.all(Array.from({ length: Number(count) }, () => open(host, 80, 0)))
    console.log('"open"')
    await once(process.stdin, 'data')
    const results = await Promise.all(opened.map(({ socket }) => echoes(socket)))
    return results.filter(Boolean).length
  },
  /** Opens connections, sends nothing, and returns how they have ended. */
  wait: async (host, count) => {
    const opened = await Promise.all(Array.from({ length: Number(count) }, () => open(host, 80, 0)))
    const ends = opened.map(({ socket }) =>
      once(socket, 'close').then(
        () => 'closed',
        ({ code }) => code,
      ),
    )
    console.log('"open"')
    await once(process.stdin, 'data')
    const late = new Promise((resolve) => setTimeout(resolve, 30_000, ['silence']))
    return [...new Set(await Promise.race([Promise.all(ends), late]))]
  },
  /** Always from the same port, so that each call continues the same flow. */
  udp: (host) =>
    new Promise((resolve) => {
      const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
      socket.on('message', (data) => resolve(String(data))).on('error', ({ code }) => resolve(code))
      socket.bind(4000, () => socket.connect(80, host, () => socket.send('x')))
      setTimeout(resolve, 5000, 'silence')
    }),
  ping: (host) => {
    const program = `use Socket; socket(S, AF_INET, SOCK_RAW, 1); alarm 20;
      connect(S, pack_sockaddr_in(0, inet_aton(shift))); send(S, pack('H*', '0800f7ff00000000'), 0);
      recv(S, $_, 99, 0); exit ord substr $_, 20`
    return spawnSync('perl', ['-e', program, host]).status === 0
  },
  dns: (server, type, name) => {
    const resolver = new Resolver({ timeout: 10_000, tries: 1 })
    resolver.setServers([server])
    return resolver.resolve(name, type).catch(({ code }) => code)
  },
  /** The response code and the number of questions in the answer to an EDNS query for `name`. */
  dnsHeader: async (server, name) => {
    const labels = name.split('.').map((label) => String.fromCharCode(label.length) + label)
    const question = Buffer.from(labels.join('')).toString('hex')
    const query = `000101000001000000000001${question}00000100010000290400000000000000`
    const socket = createSocket('udp4')
    socket.send(Buffer.from(query, 'hex'), 53, server)
    const [answer] = await once(socket, 'message')
    return { code: answer[3] & 15, questions: answer.readUInt16BE(4) }
  },
  /** Asks until a line arrives on stdin, and returns the distinct results. */
  keepAsking: async (server, name) => {
    const results = new Set()
    let isDone = false
    process.stdin.once('data', () => {
      isDone = true
    })
    console.log('"open"')
    while (!isDone) results.add(String(await commands.dns(server, 'A', name)))
    return [...results]
  },
}

console.log(JSON.stringify(await commands[command](...args)))
process.exit()
