/**
 * Formats a Go `net.IP` (4 or 16 bytes): dotted for IPv4 and IPv4-mapped IPv6, and in the short form
 * of RFC 5952 for other IPv6. Anything else gives an empty string: the bytes come from another
 * member, and one bad member must not close the connection.
 */
export const formatIpBytes = (bytes: Uint8Array): string => {
  if (bytes.length === 4) return bytes.join('.')
  if (bytes.length !== 16) return ''
  if (isIPv4Mapped(bytes)) return bytes.subarray(12).join('.')
  const view = new DataView(bytes.buffer, bytes.byteOffset, 16)
  const groups = Array.from({ length: 8 }, (_, index) => view.getUint16(index * 2).toString(16))
  // The URL parser knows how to shorten an IPv6 address.
  return new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1)
}

const isIPv4Mapped = (bytes: Uint8Array): boolean =>
  bytes.subarray(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff
