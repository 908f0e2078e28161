// Usage: forward-socket.mjs LISTEN ENGINE [FROM TO]
// Forwards a socket to an engine, as Colima does. To simulate another kind of engine, it replaces
// FROM in the answers with TO, which must have the same length.
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

const [listen, path, from = '', to = ''] = process.argv.slice(2)

async function* replace(chunks) {
  for await (const chunk of chunks)
    yield from ? Buffer.from(chunk.toString('latin1').replaceAll(from, to), 'latin1') : chunk
}

createServer({ allowHalfOpen: true }, (client) => {
  const engine = connect({ path, allowHalfOpen: true })
  client.on('close', () => engine.destroy()).pipe(engine)
  pipeline(engine, replace, client, () => client.destroy())
}).listen(listen)
