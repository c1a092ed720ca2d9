import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { newKey } from '../basket/place-order.ts';
import { users } from '../connection/clients.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { Field } from '../design/field.tsx';
import { FailureNotice, Notice } from '../design/notice.tsx';
import { address, go } from '../layout/navigation.ts';
import { Page } from '../layout/page.tsx';
import { beginSession, hasExpired } from './session.ts';

/**
 * Signs in or registers a customer. Views that require a customer show it instead of their content.
 */
export function AccountView() {
	const { pathname, searchParams, origin } = address.value;
	const next = searchParams.get('next') ?? (pathname.startsWith('/sign-') ? '/' : pathname);
	// Uses only the path, so a forged link cannot lead to another site.
	const { pathname: path } = new URL(next, origin);
	return <Account key={pathname} isNew={pathname === '/sign-up'} next={path} />;
}

function Account({ isNew, next }: { readonly isNew: boolean; readonly next: string }) {
	const [failure, setFailure] = useState<Failure>();
	const form = useRef<HTMLFormElement>(null);
	/** Stays the same until an input changes, so that submitting the form twice is safe. */
	const idempotencyKey = useRef(newKey());
	useLayoutEffect(() => {
		form.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus();
	}, [failure]);

	const send = async (data: FormData): Promise<void> => {
		const input = (field: string): string => String(data.get(field));
		const credentials = { email: input('email'), password: input('password') };
		try {
			if (isNew) {
				const user = { name: input('name'), ...credentials };
				await users.register(user, { idempotencyKey: idempotencyKey.current });
			}
			const { token } = await users.signIn(credentials);
			beginSession({ email: credentials.email, token });
			go(next, { replace: true });
		} catch (error) {
			setFailure(failureOf(error));
		}
	};

	const password = isNew ? 'new-password' : 'current-password';
	return (
		<Page title={isNew ? 'Create an account' : 'Sign in'} class="narrow">
			{hasExpired.value && (
				<Notice tone="plain" title="Your session has ended">
					<p>Sign in again to continue where you were.</p>
				</Notice>
			)}
			<form
				ref={form}
				class="card"
				noValidate
				onInput={() => {
					idempotencyKey.current = newKey();
				}}
				onSubmit={(event) => {
					event.preventDefault();
					void send(new FormData(event.currentTarget));
				}}
			>
				{failure?.fields === undefined && <FailureNotice failure={failure} />}
				{isNew && <Field id="name" label="Name" autocomplete="name" failure={failure} />}
				<Field id="email" label="Email" type="email" autocomplete="username" failure={failure} />
				<Field
					id="password"
					label="Password"
					type="password"
					autocomplete={password}
					failure={failure}
				/>
				<button type="submit" class="button main">
					{isNew ? 'Create account' : 'Sign in'}
				</button>
			</form>
			<p>
				{isNew ? 'You have an account? ' : 'New here? '}
				<a href={`/sign-${isNew ? 'in' : 'up'}?next=${next}`}>
					{isNew ? 'Sign in' : 'Create an account'}
				</a>
			</p>
		</Page>
	);
}
