// Gets a certificate from an ACME authority, by HTTP-01 or through lego.
import { createPrivateKey } from 'node:crypto'
import { checkChain } from '../../../drivers/acme/chain.ts'
import { connectAcme } from '../../../drivers/acme/client.ts'
import { AcmeError } from '../../../drivers/acme/errors.ts'
import { orderCertificate } from '../../../drivers/acme/order.ts'
import type { PolicyContext } from '../../../host/policies/policy-context.ts'
import { createKeyPem } from '../../../lib/jws.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { createCsr, readAriId } from '../../../lib/x509.ts'
import type { CertificateOrder } from '../../../policies/certificates/certifier.ts'
import { ORDER_LIMITS } from '../../../policies/certificates/limits.ts'
import type { IssuedPair } from '../../../policies/certificates/order-records.ts'
import type { Certificate } from '../../../scheduler/ingress/certificate-records.ts'
import { LETS_ENCRYPT, readValidity } from '../../../scheduler/ingress/certificates.ts'
import { readIngressSettings } from '../../../scheduler/ingress/settings.ts'
import { INVALID_DIRECTORY } from '../../../spec/ingress/settings.ts'

type IssuerContext = Pick<PolicyContext, 'table' | 'engine' | 'signal'>

export const issueByAcme = async (
  order: CertificateOrder,
  context: IssuerContext,
): Promise<IssuedPair> => {
  const { name, issuer, dns, accountKey } = order
  if (issuer === INVALID_DIRECTORY)
    throw new AcmeError('refused', 'acme_directory is invalid', {
      steps: [{ text: 'run', command: 'serfnode host set acme_directory=URL' }],
    })
  if (name.startsWith('*.') && !dns)
    throw new AcmeError(
      'refused',
      'a wildcard needs x-serfnode.acme_dns, or a certificate of your own',
    )
  const signal = deadlineSignal(ORDER_LIMITS[order.method].timeoutMs, context.signal)
  const connection = toConnection(issuer, { ...context, signal })
  const client = await connectAcme(connection)
  const account = await client.openAccount(accountKey, readIngressSettings(context.table).acmeEmail)
  const key = createKeyPem()
  const csr = createCsr(createPrivateKey(key), name)
  const request = async (): Promise<string> => {
    const earlier = order.issued.find((each) => each.issuer === issuer)
    if (!dns)
      return orderCertificate(client, account, {
        name,
        csr,
        replaces: earlier && readAriId(earlier.chain),
      })
    const { orderWithLego } = await import('../../../runtime/ingress/lego.ts')
    return orderWithLego({
      ...connection,
      docker: context.engine.docker,
      dns,
      accountKey: account.key,
      csr,
    })
  }
  const chain = checkChain(await request(), { name, key, nowMs: context.table.now() })
  return { chain, key, ...readValidity({ chain }) }
}

export const queryRenewalWindow = async (
  { issuer, chain }: Certificate,
  context: IssuerContext,
) => {
  const id = readAriId(chain)
  return id ? (await connectAcme(toConnection(issuer, context))).readRenewalWindow(id) : undefined
}

/** An `acme_ca` that is left over from another directory must not keep Let's Encrypt out. */
export const toConnection = (
  directory: string,
  { table, signal }: Omit<IssuerContext, 'engine'>,
) => ({
  directory,
  ca: directory === LETS_ENCRYPT ? undefined : readIngressSettings(table).acmeCa,
  signal,
})
