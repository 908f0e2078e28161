import { encodePayload, type SerfCommand, type SerfPayload } from '../command.ts'

type EventRequest = { name: string; payload?: SerfPayload; coalesce: boolean }

// > {Name: str, Payload: bin, Coalesce: bool}
export const event: SerfCommand<EventRequest, void> = {
  name: 'event',
  request: ({ name, payload, coalesce }) => ({
    Name: name,
    Payload: encodePayload(payload),
    Coalesce: coalesce,
  }),
}
