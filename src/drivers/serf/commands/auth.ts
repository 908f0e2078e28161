import type { SerfCommand } from '../command.ts'

export type AuthRequest = { authKey: string }

// > {AuthKey: str}          (an agent without a key accepts the empty one)
export const auth: SerfCommand<AuthRequest, void> = {
  name: 'auth',
  request: ({ authKey }) => ({ AuthKey: authKey }),
}
