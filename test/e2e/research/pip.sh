#!/bin/bash
# pip works for an account without sudo, in IPython and in a shell, and a worker has the packages.
sudo -iu bob bash -ex <<'END'
for name in first second; do
	mkdir -p "$name-1.dist-info"
	echo "print('$name is there')" >$name.py
	printf 'Metadata-Version: 2.1\nName: %s\nVersion: 1\n' $name >$name-1.dist-info/METADATA
	printf 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n' >$name-1.dist-info/WHEEL
	touch $name-1.dist-info/RECORD
	python3 -m zipfile -c $name-1-py3-none-any.whl $name.py $name-1.dist-info
	rm -r $name.py $name-1.dist-info
done
ipython3 -c $'%pip install --no-index --find-links . first\nimport first' </dev/null | grep 'first is there'
pip install --no-index --find-links . second
srun -t 10 python3 -c 'import first, second' </dev/null
END

# A shared environment sees none of that, and has a place of its own for pip.
sudo -iu bob bash -ex <<'END'
module load lab
if python -c 'import first'; then exit 1; fi
pip install --no-index --find-links . second
python -c 'import second; print(second.__file__)' | grep /.local/envs/lab-1/
END
