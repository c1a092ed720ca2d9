import type { Principal } from 'flotilla';

/** Such as ` by ada of tenant-1`; empty for an anonymous caller. */
export function callerText(principal: Principal | undefined): string {
	if (principal === undefined) return '';
	const { subject, tenant } = principal;
	return tenant === undefined ? ` by ${subject}` : ` by ${subject} of ${tenant}`;
}
