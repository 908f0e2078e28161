// The setting of the tutorial on node images: two hosts with nginx, of which h1 has ssh access to h2.
import { IMAGE } from '../images.ts'
import { buildStandIn } from '../shop/images.ts'
import { followGuide } from './follow-guide.ts'
import { openLab } from './lab.ts'
import { installSshKey, openSsh } from './ssh.ts'

export const openTwoHosts = async () => {
  const nginx = await buildStandIn('nginx')
  const lab = await openLab({ hosts: 2, images: [IMAGE, nginx] })
  try {
    await installSshKey(lab.host('h1'), await openSsh(lab))
    for (const host of lab.hosts)
      await host.exec(['sh', '-ec', `mkdir -p /srv/shop; docker tag ${nginx} nginx`])
  } catch (error) {
    await lab.close()
    throw error
  }
  let token = ''

  /** Runs commands on the host that their first line names, with the token that was last printed. */
  const follow = async (commands: string): Promise<string> => {
    const host = lab.host(/^# On (\w+)/.exec(commands)?.[1] ?? 'an unnamed host')
    const filled = commands
      .replace('SN1-...', token)
      .replace('root@h2', `root@${lab.host('h2').address}`)
    const output = await followGuide(host, `exec 2>&1\n${filled}`, [])
    token = /^SN1-\S+/m.exec(output)?.[0] ?? token
    return output
  }
  return { lab, follow }
}
