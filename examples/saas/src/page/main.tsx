import { ApiProvider } from '@flotilla/react';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { organizationClient } from 'better-auth/client/plugins';
import { createAuthClient } from 'better-auth/react';
import { type ReactNode, StrictMode, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { Endpoints, Papers } from './papers.tsx';

const auth = createAuthClient({ plugins: [organizationClient()] });
const queryClient = new QueryClient();

/** Better Auth returns its errors. */
type Outcome = { readonly error: { readonly message?: string | undefined } | null };

function App(): ReactNode {
	const { data: session, isPending } = auth.useSession();
	if (session !== null) return <Workspace key={session.user.id} user={session.user.id} />;
	return isPending ? null : <SignIn />;
}

function SignIn(): ReactNode {
	const [problem, setProblem] = useState<string>();
	const sending =
		(send: (user: { name: string; email: string; password: string }) => Promise<Outcome>) =>
		async (form: FormData) => {
			const [email, password] = [String(form.get('email')), String(form.get('password'))];
			setProblem((await send({ name: email, email, password })).error?.message);
		};
	return (
		<>
			<h1>Papers</h1>
			<form action={sending(auth.signIn.email)}>
				<label>
					Email <input name="email" type="email" autoComplete="email" required />
				</label>
				<label>
					Password <input name="password" type="password" minLength={8} required />
				</label>
				<button type="submit">Sign in</button>
				<button type="submit" formAction={sending(auth.signUp.email)}>
					Sign up
				</button>
			</form>
			<p role="alert">{problem}</p>
		</>
	);
}

/** Each tab has its own organization, which every request names. */
function Workspace({ user }: { user: string }): ReactNode {
	const organizations = auth.useListOrganizations().data ?? [];
	const [chosen, choose] = useState<string>();
	const [problem, setProblem] = useState<string>();
	const organization = chosen ?? organizations[0]?.id;
	const create = async (form: FormData): Promise<void> => {
		const name = String(form.get('name'));
		const { data, error } = await auth.organization.create({ name, slug: crypto.randomUUID() });
		setProblem(error?.message);
		if (data) choose(data.id);
	};
	return (
		<>
			<header>
				<h1>Papers</h1>
				<select
					aria-label="Organization"
					hidden={!organization}
					value={organization}
					onChange={(event) => choose(event.target.value)}
				>
					{organizations.map(({ id, name }) => (
						<option key={id} value={id}>
							{name}
						</option>
					))}
				</select>
				<button type="button" onClick={() => auth.signOut().then(() => queryClient.clear())}>
					Sign out
				</button>
			</header>
			{organization && (
				<ApiProvider viewer={{ user, organization }} organization={organization}>
					<Papers />
					<Endpoints />
				</ApiProvider>
			)}
			<h2>New organization</h2>
			<form action={create}>
				<label>
					Name <input name="name" required />
				</label>
				<button type="submit">Create</button>
			</form>
			<p role="alert">{problem}</p>
		</>
	);
}

createRoot(document.querySelector('main') as Element).render(
	<StrictMode>
		<QueryClientProvider client={queryClient}>
			<App />
		</QueryClientProvider>
	</StrictMode>,
);
