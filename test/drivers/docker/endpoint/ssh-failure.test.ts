import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toSshError } from '../../../../src/drivers/docker/endpoint/ssh-failure.ts'

describe('an ssh failure', () => {
  const login = { at: 'ssh://ops@h1:22', host: 'h1', user: 'ops', port: 22 }
  // The messages of OpenSSH 7 to 10, common shells and the Docker CLI 18 to 28.
  const cases: [stderr: string, code: string, summary: RegExp, hint: RegExp][] = [
    [
      'ssh: Could not resolve hostname h1: Name or service not known',
      'unreachable',
      /no host/,
      /name/,
    ],
    [
      'ops@h1: Permission denied (publickey,password).',
      'denied',
      /refused the login/,
      /ssh -p 22 ops@h1/,
    ],
    ['ssh: connect to host h1 port 22: Connection timed out', 'unreachable', /answer/, /firewall/],
    ['bash: line 1: docker: command not found', 'unreachable', /no docker command/, /--ip h1/],
    ['sh: 1: docker: not found', 'unreachable', /no docker command/, /deploy --docker/],
    ['zsh:1: command not found: docker', 'unreachable', /no docker command/, /deploy --docker/],
    [
      'Got permission denied while trying to connect to the Docker daemon socket at unix:///var/run/docker.sock',
      'denied',
      /may not use Docker/,
      /usermod -aG docker ops/,
    ],
    [
      'Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?',
      'unreachable',
      /no Docker engine runs/,
      /systemctl start docker/,
    ],
    [
      'Permissions 0644 for \'/key\' are too open.\nLoad key "/key": bad permissions\nops@h1: Permission denied (publickey).',
      'denied',
      /refuses a private key/,
      /chmod 600/,
    ],
  ]
  for (const [stderr, code, summary, hint] of cases) {
    test(`has a hint for: ${stderr.slice(0, 60)}`, () => {
      const error = toSshError(login, 255, stderr)
      assert.equal(error.code, code)
      assert.match(error.message, /^reach ssh:\/\/ops@h1:22: /)
      assert.match(error.message, summary)
      assert.match(String(error.facts['hint']), hint)
    })
  }

  test('of an unknown kind shows the last line of stderr that is not a warning', () => {
    const stderr = 'Warning: Permanently added h1.\r\nthe dog ate the packets\r\n'
    assert.match(toSshError(login, 1, stderr).message, /^reach \S+: the dog ate the packets$/)
    assert.match(toSshError(login, 1, '').message, /ssh exited with code 1/)
  })
})
