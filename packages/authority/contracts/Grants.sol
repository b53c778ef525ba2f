// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// The capabilities of Myelin's agents, as masks by agent id. Only the owner changes them.
contract Grants {
    address public owner = msg.sender;
    mapping(string => uint32) public capabilitiesOf;

    event Changed(string agent, uint32 capabilities);

    modifier byOwner() {
        require(msg.sender == owner, "not the owner");
        _;
    }

    function grant(string calldata agent, uint32 capabilities) external byOwner {
        emit Changed(agent, capabilitiesOf[agent] |= capabilities);
    }

    function withdraw(string calldata agent, uint32 capabilities) external byOwner {
        emit Changed(agent, capabilitiesOf[agent] &= ~capabilities);
    }

    function handOver(address next) external byOwner {
        owner = next;
    }
}
