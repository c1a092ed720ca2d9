import { users } from '../connection/clients.ts';
import { Field } from '../design/field.tsx';
import { Form } from '../design/form.tsx';
import { Notice } from '../design/notice.tsx';
import { address, go } from '../layout/navigation.ts';
import { Page } from '../layout/page.tsx';
import { beginSession, hasExpired } from './session.ts';

/**
 * Signs in or registers a customer. Views that require a customer show it instead of their content.
 */
export function AccountView() {
	const { pathname, searchParams } = address.value;
	const next = searchParams.get('next') ?? (pathname.startsWith('/sign-') ? '/' : pathname);
	return <Account key={pathname} isNew={pathname === '/sign-up'} next={ownPath(next)} />;
}

/** Returns `/` for all but a path of this shop, so a forged link cannot lead to another site. */
function ownPath(link: string): string {
	const url = URL.parse(link, location.origin);
	return url?.origin === location.origin && /^\/(?!\/)/.test(url.pathname) ? url.pathname : '/';
}

function Account({ isNew, next }: { readonly isNew: boolean; readonly next: string }) {
	const send = async (input: (field: string) => string, idempotencyKey: string): Promise<void> => {
		const credentials = { email: input('email'), password: input('password') };
		if (isNew) await users.register({ name: input('name'), ...credentials }, { idempotencyKey });
		const { token } = await users.signIn(credentials);
		beginSession(credentials.email, token);
		go(next, { replace: true });
	};

	const password = isNew ? 'new-password' : 'current-password';
	return (
		<Page title={isNew ? 'Create an account' : 'Sign in'} class="narrow">
			{hasExpired.value && (
				<Notice tone="plain" title="Your session has ended">
					<p>Sign in again to continue where you were.</p>
				</Notice>
			)}
			<Form action={isNew ? 'Create account' : 'Sign in'} send={send}>
				{(failure) => (
					<>
						{isNew && <Field id="name" label="Name" autocomplete="name" failure={failure} />}
						<Field
							id="email"
							label="Email"
							type="email"
							autocomplete="username"
							failure={failure}
						/>
						<Field
							id="password"
							label="Password"
							type="password"
							autocomplete={password}
							failure={failure}
						/>
					</>
				)}
			</Form>
			<p>
				{isNew ? 'You have an account? ' : 'New here? '}
				<a href={`/sign-${isNew ? 'in' : 'up'}?next=${next}`}>
					{isNew ? 'Sign in' : 'Create an account'}
				</a>
			</p>
		</Page>
	);
}
