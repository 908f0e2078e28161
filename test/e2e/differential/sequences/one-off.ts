import type { Sequence } from '../../../support/differential/sequences/sequence.ts'
import { server } from '../../../support/differential/sequences/services.ts'

const inspect = (template: string): string => `docker inspect -f '@${template}' once`

export const ONE_OFF: Sequence[] = [
  {
    name: 'dependencies',
    title: 'what run starts, replaces and leaves behind',
    files: { 'compose.yaml': { services: { db: server(), web: server({ depends_on: ['db'] }) } } },
    steps: [
      'compose run --rm --no-deps web true',
      `compose run web sh -c 'echo @out; echo @err >&2; exit 4'`,
      'V=2 compose run --rm --no-deps web true 2>&1 | grep -q orphan',
      'V=2 compose run --rm -q --remove-orphans web echo @quiet',
      'compose stop',
      'V=2 compose run -d web',
      { line: 'V=2 compose run --rm web', during: 'signal INT' },
      { line: 'V=2 compose run db', during: 'signal TERM' },
      'compose stop',
      'compose down',
      'compose down --remove-orphans',
    ],
  },
  {
    name: 'overrides',
    title: 'what the flags of run change in the container',
    files: {
      'compose.yaml': {
        services: {
          web: server({
            ports: ['8080:80'],
            volumes: ['data:/data'],
            init: false,
            stop_signal: 'KILL',
          }),
        },
        volumes: { data: {} },
      },
      'run.env': 'A=file\nB=file\n',
      note: '@note\n',
    },
    steps: [
      `C=shell compose run --rm -e A=flag -e C --env-from-file run.env -u 7:8 -w /tmp --entrypoint 'sh -c' web 'echo @$A $B $C $PWD $(id -u)'`,
      `compose run --rm --cap-add NET_ADMIN --cap-drop CHOWN web sed -n s/CapEff/@/p /proc/self/status`,
      'compose run --rm -v ./note:/a:ro --volumes $PWD:/b -v data:/c web cat /a /b/note',
      'echo @in | compose run --rm -i -T web cat',
      'echo @in | compose run --rm --interactive=false --no-TTY web cat',
      `compose run --rm -t --interactive=false web sh -c 'echo @$(tty) >&2'`,
      'compose run --rm web absent',
      'compose run --rm web /etc/passwd',
      `compose run --rm --use-aliases web sh -c 'test "$(getent hosts web | cut -d" " -f1)" = "$(hostname -i)"'`,
      `compose run -d --name once -l a=1 --labels b=2 -p 8081:81 web && ${inspect('{{.Config.Labels.a}} {{.Config.Labels.b}} {{.HostConfig.PortBindings}}')}`,
      'compose run --name once web true',
      'docker rm -f once',
      `compose run --name once -P web true && ${inspect('{{.HostConfig.PortBindings}}')}`,
      'compose down --volume --remove-orphans',
    ],
  },
  {
    name: 'selection',
    title: 'a service that is not started is not checked',
    files: {
      'compose.yaml': {
        services: {
          web: server({ container_name: 'app' }),
          twin: server({ container_name: 'app' }),
          proxy: server({ networks: ['outer'], depends_on: ['web'] }),
          store: server({ volumes: ['outer:/data'] }),
          probe: server({ network_mode: 'container:absent' }),
          client: server({ depends_on: ['store'] }),
        },
        networks: { outer: { external: true } },
        volumes: { outer: { external: true } },
      },
    },
    steps: [
      'compose up -d web twin',
      'compose up -d proxy',
      'compose run --rm store true',
      'compose run --rm proxy true',
      'compose up -d web',
      'compose run --rm twin true',
      {
        line: 'compose run --rm --no-deps client true',
        differs: { row: '`--no-deps`', serfnode: { exit: '0' } },
      },
      'compose stop',
      'compose up -d twin',
      'compose down',
    ],
  },
]
