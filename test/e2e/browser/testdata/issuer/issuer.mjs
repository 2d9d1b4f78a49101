// An OpenID Connect provider with a new key at each start: node issuer.mjs NODE_MODULES ISSUER REDIRECT_URL
// A person logs in as NAME, and is in the group NAME-team. The client "pipeline" gets tokens for the API.
import { generateKeyPairSync, randomUUID } from "node:crypto";

const [modules, issuer, redirect] = process.argv.slice(2);
const { default: Provider } = await import(`${modules}/oidc-provider/lib/index.js`);
const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
const secret = "a secret of the test, long enough";

const provider = new Provider(issuer, {
  jwks: { keys: [{ ...key, kid: randomUUID() }] },
  cookies: { keys: [randomUUID()] },
  clients: [
    { client_id: "coordsvc", client_secret: secret, redirect_uris: [redirect] },
    { client_id: "pipeline", client_secret: secret, grant_types: ["client_credentials"], response_types: [] },
  ],
  pkce: { required: () => true },
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  findAccount: (_, name) => ({
    accountId: name,
    claims: () => ({ sub: name, email: `${name}@example.com`, email_verified: true, groups: [`${name}-team`] }),
  }),
  // Its own pages load a font from the internet.
  renderError: (ctx, error) => { ctx.body = error; },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      // The resource urn:api?aud=…&alg=…&ttl=… asks for such a token.
      getResourceServerInfo: (_, resource) => {
        const { aud = "coordsvc", alg = "RS256", ttl = 3600 } = Object.fromEntries(new URL(resource).searchParams);
        const sign = alg === "HS256" ? { alg, key: Buffer.from(secret) } : { alg };
        return { scope: "", audience: aud, accessTokenFormat: "jwt", accessTokenTTL: Number(ttl), jwt: { sign } };
      },
    },
  },
});

provider.use(async (ctx, next) => {
  if (!ctx.path.startsWith("/interaction/")) return next();
  const accountId = ctx.query.name;
  if (!accountId) {
    ctx.body = '<!DOCTYPE html><h1>Issuer</h1><form><input id="name" name="name"><button>Go</button></form>';
    return;
  }
  const { params } = await provider.interactionDetails(ctx.req, ctx.res);
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  ctx.redirect(await provider.interactionResult(ctx.req, ctx.res, result));
});

provider.listen(Number(new URL(issuer).port), "127.0.0.1");
