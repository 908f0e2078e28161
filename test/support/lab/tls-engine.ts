import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'

const PORT = 2376

/** Creates a private CA with a server and a client certificate, in /srv/tls of the host. */
const CERTIFICATES = `
mkdir -p /srv/tls; cd /srv/tls
key() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout $1 -out $2 -subj /CN=$3 2>/dev/null; }
sign() { openssl x509 -req -in $1 -CA ca.pem -CAkey ca-key.pem -CAcreateserial -days 2 -extfile $2 -out $3 2>/dev/null; }
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout ca-key.pem -out ca.pem -subj /CN=ca -days 2 2>/dev/null
echo "subjectAltName=IP:$0" >server.ext; echo 'extendedKeyUsage=clientAuth' >client.ext
key server-key.pem server.csr server; sign server.csr server.ext server.pem
key key.pem client.csr client; sign client.csr client.ext cert.pem`

/** A second engine on the host, which requires a client certificate. It ends with the host. */
const ENGINE = `
cd /srv/tls
setsid dockerd --data-root /srv/tls/data --exec-root /srv/tls/exec --pidfile /srv/tls/pid \\
  --bridge none --iptables=false --ip-forward=false --host tcp://0.0.0.0:${PORT} --tlsverify \\
  --tlscacert ca.pem --tlscert server.pem --tlskey server-key.pem </dev/null >log 2>&1 &`

/** Starts the engine, copies the client's certificates into `folder` on `client`, and returns its address. */
export const startTlsEngine = async (
  host: LabHost,
  client: LabHost,
  folder: string,
): Promise<string> => {
  await host.exec(['sh', '-ec', CERTIFICATES, host.address])
  await host.exec(['sh', '-ec', ENGINE])
  for (const name of ['ca.pem', 'cert.pem', 'key.pem']) {
    await client.write(`${folder}/${name}`, await host.exec(['cat', `/srv/tls/${name}`]))
  }
  await eventually(() => host.exec(['grep', 'API listen', '/srv/tls/log']), {
    every: 100,
  })
  return `tcp://${host.address}:${PORT}`
}
