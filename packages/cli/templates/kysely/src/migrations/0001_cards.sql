create table cards (card text primary key, balance_minor integer not null);
