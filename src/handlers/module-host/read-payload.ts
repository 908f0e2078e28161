/**
 * The payload of a message on the pipe, as the bytes that were sent and as text. The text begins after a
 * byte-order mark, which some programs write: code that parses it would trip over the mark.
 */
export const decodePayload = (base64 = ''): { payload: Uint8Array; text: string } => {
  const bytes = Buffer.from(base64, 'base64')
  return { payload: new Uint8Array(bytes), text: new TextDecoder().decode(bytes) }
}
