import type { SerfCommand } from '../command.ts'

// > {Version: int32}        (must be the first command; the only version is 1)
export const handshake: SerfCommand<{ version: number }, void> = {
  name: 'handshake',
  request: ({ version }) => ({ Version: version }),
}

// > {AuthKey: str}          (an agent without a key accepts the empty string)
export const auth: SerfCommand<{ authKey: string }, void> = {
  name: 'auth',
  request: ({ authKey }) => ({ AuthKey: authKey }),
}
