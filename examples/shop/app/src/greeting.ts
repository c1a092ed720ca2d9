import type { OpenShop } from './start.ts';

/** Formats the text that the shop prints on standard output when it is ready. */
export function greeting({ url, operationsUrl, consoleUrl, mailsUrl, operator }: OpenShop): string {
	const secret = operator.fresh
		? `Its operator's token, generated now and kept in ${operator.path}:\n  ${operator.token}`
		: `Its operator's token is kept in ${operator.path}`;
	return `
The shop is open: ${url}

  API      ${url}/docs${consoleUrl === undefined ? '' : `\n  Console  ${consoleUrl}`}
  OpenAPI  ${url}/openapi.json
  Health   ${url}/health/ready
  Metrics  ${operationsUrl}/metrics${mailsUrl === undefined ? '' : `\n  Mails    ${mailsUrl}`}

${secret}

To register, sign in and order something without a browser, paste this:

${firstOrder(url)}
`;
}

/**
 * Makes commands for any POSIX shell. They can be repeated, because each run registers a new
 * customer. Its name has the id of the shell, because a run takes less than a second.
 */
function firstOrder(url: string): string {
	const json = "-H 'content-type: application/json'";
	return String.raw`shop=${url}/v1
me="\"email\":\"ada-$(date +%s)$$@example.com\",\"password\":\"analytical engine\""
curl -s $shop/users ${json} -d "{$me,\"name\":\"Ada\"}"; echo
token=$(curl -s $shop/sessions ${json} -d "{$me}" | sed 's/.*"token":"\([^"]*\)".*/\1/')
curl -s $shop/orders ${json} -H "authorization: Bearer $token" -H "idempotency-key: $(date +%s)" -d '{"lines":[{"sku":"COF-002","quantity":2},{"sku":"TEA-001","quantity":1}]}'; echo`;
}
