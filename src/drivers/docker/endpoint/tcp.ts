import { readFile } from 'node:fs/promises'
import { connect as connectTls } from 'node:tls'
import { DockerError } from '../errors.ts'
import { type EngineAddress, formatEngineAddress, type TlsFiles } from './address.ts'
import { createHttpAgent } from './agent.ts'
import type { EngineEndpoint } from './endpoint.ts'

type TcpAddress = Extract<EngineAddress, { type: 'tcp' }>

const readTlsFiles = async ({ ca, cert, key }: TlsFiles) => {
  const read = async (path: string | undefined) => (path ? await readFile(path) : undefined)
  try {
    return { ca: await read(ca), cert: await read(cert), key: await read(key) }
  } catch (cause) {
    throw new DockerError('denied', 'read the certificates for the engine', { cause })
  }
}

/** An engine on a TCP port, with TLS if the address has TLS files. */
export const tcpEndpoint = async (address: TcpAddress): Promise<EngineEndpoint> => {
  const { host, port, tls } = address
  const at = formatEngineAddress(address)
  if (!tls) return { at, target: { host, port, agent: false } }
  const files = await readTlsFiles(tls)
  const options = { ...files, host, port, rejectUnauthorized: tls.verify }
  const agent = createHttpAgent(({ ALPNProtocols }) => connectTls({ ...options, ALPNProtocols }))
  return { at, target: { agent } }
}
