module myelin

go 1.27
