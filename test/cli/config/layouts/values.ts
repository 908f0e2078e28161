import { type Layouts, web } from './layout.ts'

const ENVIRONMENT = 'services.web.environment'

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le')

export const VALUES: Layouts = {
  'long integers keep their digits, also through a merge': {
    files: {
      'compose.yaml': web('environment: {A: 1187654321098765432}'),
      'compose.override.yaml': web('environment: {B: -9007199254740993, C: 18446744073709551615}'),
    },
    has: {
      [ENVIRONMENT]: {
        A: '1187654321098765432',
        B: '-9007199254740993',
        C: '18446744073709551615',
      },
    },
  },
  'numbers are read in every notation': {
    files: {
      'compose.yaml': web(
        'environment: {A: 022, B: 0o17, C: -0x1F, D: 0b11, E: 1_000.5, F: 089, G: 1.10, H: 1e3}',
      ),
    },
    has: {
      [ENVIRONMENT]: {
        A: '18',
        B: '15',
        C: '-31',
        D: '3',
        E: '1000.5',
        F: '89',
        G: '1.1',
        H: '1000',
      },
    },
  },
  'what only resembles a number or a boolean stays text': {
    files: {
      'compose.yaml': web(
        'environment: {A: 12:30, B: 12e4567, C: !!str 010, D: yes, E: 1.2.3, F: "1_0", G: "0X1f", H: "2024-01-01"}',
      ),
    },
    has: {
      [ENVIRONMENT]: {
        ...{ A: '12:30', B: '12e4567', C: '010', D: 'yes' },
        ...{ E: '1.2.3', F: '1_0', G: '0X1f', H: '2024-01-01' },
      },
    },
  },
  'the shell beats .env, even with an empty value': {
    files: { 'compose.yaml': web('environment: [A, B, C, D]'), '.env': 'A=file\nB=file\nC=<$A>' },
    env: { A: 'shell', B: '' },
    has: { [ENVIRONMENT]: { A: 'shell', B: '', C: '<shell>', D: null } },
  },
  'a variable is not interpolated twice': {
    files: { 'compose.yaml': web('environment: {A: $PW, B: $$PW}'), '.env': "PW='a$b'" },
    has: { [ENVIRONMENT]: { A: 'a$$b', B: '$$PW' } },
  },
  'defaults nest, and may hold braces': {
    files: {
      'compose.yaml': web(
        `environment: {A: "\${X:-\${Y:-y}}", B: '\${X:-{"a":1}}', C: "\${X:-a}}\${X:+b}", D: "\${X:-a{b}"}`,
      ),
    },
    has: { [ENVIRONMENT]: { A: 'y', B: '{"a":1}', C: 'a}', D: 'a{b' } },
  },
  'PWD is set even if no shell has set it': {
    files: { 'compose.yaml': web('volumes: [$PWD/data:/data]') },
    has: { 'services.web.volumes.0.source': '/shop/data' },
  },
  'a variable named like a method of objects is unset': {
    files: { 'compose.yaml': web(`hostname: "\${constructor:-none}"`) },
    has: { 'services.web.hostname': 'none' },
  },
  'files may have a byte order mark and CRLF': {
    files: {
      'compose.yaml': '\ufeffservices:\r\n  web:\r\n    image: $IMAGE\r\n    env_file: a.env\r\n',
      '.env': '\ufeffIMAGE=a\r\n',
      'a.env': '\ufeffA="1"\r\nB=2\r\n',
    },
    has: { 'services.web.image': 'a', [ENVIRONMENT]: { A: '1', B: '2' } },
  },
  'a Compose file may be UTF-16, in either byte order': {
    files: {
      'compose.yaml': utf16(web('environment: {A: é}')),
      'compose.override.yaml': utf16(web('environment: {B: ü}')).swap16(),
    },
    has: { [ENVIRONMENT]: { A: 'é', B: 'ü' } },
  },
  'the later lines of brackets and quotes need no indentation': {
    files: {
      'compose.yaml': `services:
  web:
    image: a
    command: [ # it's [fine
    "a]", it's,
b
    ]
    entrypoint: "c
    d"
    environment:
      A: |
        "unclosed [
      B: 'e

f'
`,
    },
    has: {
      'services.web.command': ['a]', "it's", 'b'],
      'services.web.entrypoint': ['c', 'd'],
      [ENVIRONMENT]: { A: '"unclosed [\n', B: 'e\nf' },
    },
  },
  'a problem in such a line has its true column': {
    files: { 'compose.yaml': 'services:\n  web:\n    image: a\n    ports: [\n  "80:http"\n  ]\n' },
    fails: /compose.yaml:5:3: services.web.ports/,
  },
  'a quote that is really unclosed is reported where it opens': {
    files: { 'compose.yaml': 'services:\n  web:\n    image: "a\n    user: "b"\n' },
    fails: /compose.yaml:3:12: found a quote that is not closed/,
  },
  'an alias inside its own anchor is refused': {
    files: { 'compose.yaml': `x-loop: &loop [*loop]\n${web()}` },
    fails: /compose.yaml:1:\d+: an alias refers to the value that contains it/,
  },
}
