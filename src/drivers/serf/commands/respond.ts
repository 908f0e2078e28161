import { checkUint, encodePayload, type SerfCommand, type SerfPayload } from '../command.ts'

/** `id` is that of the `query` event, and holds on the connection it came on alone. */
export type RespondRequest = { id: number; payload?: SerfPayload }

// > {ID: uint64, Payload: bin}
export const respond: SerfCommand<RespondRequest, void> = {
  name: 'respond',
  request: ({ id, payload }) => ({
    ID: checkUint('respond: id', id, Number.MAX_SAFE_INTEGER),
    Payload: encodePayload(payload),
  }),
}
