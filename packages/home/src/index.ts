/** The home of an agent: its keys, its database and what it remembers of peers. */

