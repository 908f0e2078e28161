import type { EngineAddress } from './address.ts'
import { type EngineEndpoint, unixEndpoint } from './endpoint.ts'
import type { SshOptions } from './ssh.ts'

/** Opens an endpoint, which for ssh means logging in. The caller must close it. */
export const openEndpoint = async (
  address: EngineAddress,
  options: SshOptions,
): Promise<EngineEndpoint> => {
  if (address.type === 'unix') return unixEndpoint(address.path)
  if (address.type === 'tcp') return (await import('./tcp.ts')).tcpEndpoint(address)
  return (await import('./ssh.ts')).sshEndpoint(address, options)
}
