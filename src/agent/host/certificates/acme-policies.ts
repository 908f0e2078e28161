import type { AcmePolicies } from '../../../host/policies/host-policies.ts'

export const ACME_POLICIES: AcmePolicies = {
  certificates: async () => (await import('./host-certificates.ts')).createHostCertificates,
  keyReplacement: async () => (await import('./host-key-replacement.ts')).createHostKeyReplacement,
}
