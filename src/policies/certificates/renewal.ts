import { quickHash } from '../../lib/hash.ts'
import type { Certificate } from '../../scheduler/ingress/certificate-records.ts'
import { issueTime } from '../../scheduler/ingress/certificates.ts'
import { HOUR_MS } from './limits.ts'

/** When the authority suggests a renewal, in Unix ms. */
export type RenewalWindow = { start: number; end: number; retryAfterMs?: number | undefined }

const MIN_AGE_MS = 12 * HOUR_MS

/**
 * A time within the authority's window that is the same on all hosts, or else at two thirds of the
 * lifetime. It is bounded, so that a wrong window causes neither a loop of orders nor an expiry.
 */
export const chooseRenewalTime = (
  certificate: Pick<Certificate, 'chain' | 'notBefore' | 'notAfter' | 'issuedAt'>,
  window?: RenewalWindow,
): number => {
  const { chain, notBefore, notAfter } = certificate
  const [issuedAt, lifetimeMs] = [issueTime(certificate), notAfter - notBefore]
  const wanted = window
    ? window.start + (window.end - window.start) * (quickHash(chain) / 2 ** 32)
    : notAfter - lifetimeMs / 3
  const earliest = issuedAt + Math.min(MIN_AGE_MS, (notAfter - issuedAt) / 2)
  return Math.round(Math.max(earliest, Math.min(wanted, notAfter - lifetimeMs / 6)))
}

/** Until the authority is asked for the window again (RFC 9773, 4.3). */
export const windowPauseMs = (window: RenewalWindow | undefined): number =>
  Math.min(Math.max(window?.retryAfterMs ?? 6 * HOUR_MS, 60_000), 24 * HOUR_MS)
