"""Settings for Ray, on which Flower's simulation runs."""

import os
from pathlib import Path


def keep_ray_local(folder: Path) -> None:
    """Without this, Ray asks the metadata servers of clouds where it runs, and looks for the internet."""
    (folder / "ray_bootstrap_config.yaml").write_text("provider: {type: local}\n")
    os.environ |= {
        "HOME": str(folder),
        "RAY_USAGE_STATS_ENABLED": "0",
        "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
    }
