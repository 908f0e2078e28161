// Up to 1.0.0. Such a host saves no `usesProxy`, and runs the proxy for every address.

export const withProxyUse = <Saved extends { addresses: object; usesProxy?: boolean | undefined }>(
  saved: Saved,
): Saved => ({ ...saved, usesProxy: saved.usesProxy ?? Object.keys(saved.addresses).length > 0 })
