"""Divides a machine's free memory between the layers of a stage and the caches of its callers."""

from __future__ import annotations

import torch

_WEIGHTS_SHARE = 0.75


def share_memory(
    device: torch.device, free_bytes: int | None, weight_bytes_max: int | None, layer_bytes: int, count: int
) -> tuple[int, int | None]:
    """How many of the layers fit, and the bytes that are left then, if that is known.

    :param free_bytes: of the main memory, which counts unless the device has its own.
    """
    module = torch.get_device_module(device)
    free = module.mem_get_info(device)[0] if hasattr(module, "mem_get_info") else free_bytes
    budget = weight_bytes_max or int(_WEIGHTS_SHARE * (free or 0))
    if budget < layer_bytes:
        raise ValueError(
            f"one layer needs {layer_bytes / 1e6:,.1f} MB, and there are {budget / 1e6:,.1f} MB for weights; "
            "give it more memory, or use fewer bits"
        )
    capacity = min(count, budget // layer_bytes)
    return capacity, None if weight_bytes_max or free is None else free - capacity * layer_bytes
