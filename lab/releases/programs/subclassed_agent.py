"""A subclass has members under names that later releases have taken."""

import asyncio

import myelin


class Assistant(myelin.Agent):
    def trust(self, peer):
        return f"trusts {peer}"

    @property
    def dead_letters(self):
        return []

    def health(self):
        return "well"


async def main():
    async with Assistant() as agent:
        print(agent.trust("bob"), agent.dead_letters, agent.health(), await agent.peers())


asyncio.run(main())
