export const answer = (status: number, text: string): string =>
  `http-request return status ${status} content-type text/plain string "${text}\\n" hdr cache-control no-store`

/** A sample whose value is this text. In base64, no character of it means anything to HAProxy's parsers. */
export const literal = (text: string): string =>
  `str(${Buffer.from(text).toString('base64')}),b64dec`
