import t from 'tap'
import { seedsOf } from '../../../lib/membership/discovery/index.js'

t.test('the message for a refused seed names the part that is invalid', async (t) => {
  const reasons = {
    'dns+api:7946': 'the prefix "dns+"',
    'dnssrv+_gyre._tcp.api': 'the prefix "dnssrv+"',
    'http://api:7946': 'the prefix "http://"',
    'dns:api:7946': 'the prefix "dns:"',
    'api.$(NAMESPACE).svc:7946': 'the variable $(NAMESPACE) in',
    'api:${PORT}': 'the variable ${PORT} in',
    '{{ .Release.Name }}:7946': 'the variable {{ .Release.Name }} in',
    'k8s:$(NAMESPACE)/api:7946': 'the variable $(NAMESPACE) in',
    'srv:_gyre._tcp.$DOMAIN': 'the variable $DOMAIN in',
    'a:7946,b:7946': 'split the list',
    'k8s:a:7946,k8s:b:7946': 'split the list',
    api: 'the port is missing',
    'fd00::1': 'the port is missing',
    '[fd00::1]': 'the port is missing',
    'k8s:api': 'the port is missing',
    'api:0': 'the port "0" is not',
    'api:70000': 'the port "70000" is not',
    'api:7946/': 'the port "7946/" is not',
    'k8s:api:gossip': 'the port "gossip" is not',
    '10.0.5:7946': '"10.0.5" is not a host name',
    ' api:7946': '" api" is not a host name',
    ':7946': '"" is not a host name',
    'k8s:api.shop.svc:7946': 'lower-case letters, digits and hyphens',
  }
  for (const [seed, message] of Object.entries(reasons))
    t.throws(() => seedsOf([seed]), { code: 'BAD_ENDPOINT', message }, seed)
})

t.test('the path of a seed file may contain any character', async (t) => {
  t.doesNotThrow(() => seedsOf(['file:/$SEEDS/a,b']))
})
