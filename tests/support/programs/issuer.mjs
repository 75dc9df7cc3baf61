// An OpenID Connect issuer for tests: node issuer.mjs PACKAGE SETTINGS, both directories or files that issuer.py made.
// Each start makes new keys.
import {generateKeyPairSync} from 'node:crypto'
import {appendFileSync, readFileSync} from 'node:fs'

const settings = JSON.parse(readFileSync(process.argv[3]))
const {Provider} = await import(`${process.argv[2]}/node_modules/oidc-provider/lib/index.js`)

const DEVICE = 'urn:ietf:params:oauth:grant-type:device_code'

function key(alg, type, options) {
  const {privateKey} = generateKeyPairSync(type, options)
  return {...privateKey.export({format: 'jwk'}), alg, use: 'sig', kid: `${alg}-${Date.now()}`}
}

// Read for each login, so that a test can change them.
const claimsOf = id => JSON.parse(readFileSync(settings.people))[id] ?? {}

const groups = ['groups', '_claim_names', '_claim_sources']

const provider = new Provider(settings.url, {
  clients: [{
    client_id: 'caisson',
    client_secret: settings.secret,
    redirect_uris: settings.redirects,
    grant_types: ['authorization_code', 'refresh_token', DEVICE],
    id_token_signed_response_alg: settings.algorithm,
  }, {
    client_id: 'caisson-cli',
    token_endpoint_auth_method: 'none',
    redirect_uris: [],
    response_types: [],
    grant_types: [DEVICE, 'refresh_token'],
    id_token_signed_response_alg: settings.algorithm
  }],
  jwks: {keys: [key('ES256', 'ec', {namedCurve: 'P-256'}), key('RS256', 'rsa', {modulusLength: 2048}),
    key('EdDSA', 'ed25519')]},
  cookies: {keys: [settings.secret]},
  pkce: {required: () => true},
  features: {deviceFlow: {enabled: true}},
  enabledJWA: {idTokenSigningAlgValues: ['ES256', 'RS256', 'EdDSA']},
  claims: {
    openid: settings.thin ? ['sub'] : ['sub', 'preferred_username', ...groups],
    ...settings.thin && {groups},
    email: ['email', 'email_verified'],
    profile: ['name', ...settings.thin ? ['preferred_username'] : []]
  },
  conformIdTokenClaims: settings.thin,
  rotateRefreshToken: true,
  findAccount: async (ctx, id) => claimsOf(id).has_left ? undefined
    : ({accountId: id, claims: async () => ({sub: id, ...claimsOf(id)})})
})
provider.on('refresh_token.saved', token => appendFileSync(`${settings.people}.tokens`, `${token.jti}\n`))
provider.use(async (ctx, next) => {
  const {trouble} = claimsOf('')
  if (trouble !== 'down') await next()
  if (trouble === 'down' || (trouble === 'loses answers' && ctx.path === '/token') ||
      (trouble === 'no userinfo' && ctx.path === '/me')) {
    ctx.status = 502
    ctx.body = 'Bad Gateway'
  }
})
provider.listen(settings.port, '127.0.0.1')
