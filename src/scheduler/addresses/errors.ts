import { SerfnodeError } from '../../lib/errors.ts'

/** A network cannot be laid out as its definition asks. The code is that of the HTTP API. */
export class AddressError extends SerfnodeError<'conflict'> {
  constructor(network: string, reason: string) {
    super('conflict', `network ${network}: ${reason}`)
  }
}
